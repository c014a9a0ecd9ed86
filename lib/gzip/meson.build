gzip_sources = files('http_gzip.c')
