name: faces
views:
  student:
    size: 32
	policy: same
