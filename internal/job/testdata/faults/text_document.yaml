faces
