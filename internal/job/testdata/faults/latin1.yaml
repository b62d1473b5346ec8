name: facés
