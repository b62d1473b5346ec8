name: *nobody
