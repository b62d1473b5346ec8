// Package student runs and evaluates trained networks: it extracts features from images, and measures how well they separate the classes.
package student
