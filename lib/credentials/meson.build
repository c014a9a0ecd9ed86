credentials_sources = files(
    'credentials.c',
    'digest.c',
    'json_place.c',
)
