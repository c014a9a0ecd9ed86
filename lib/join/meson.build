join_sources = files(
    'authority.c',
    'join_tokens.c',
    'secrets_key.c',
    'secure_dir.c',
)
