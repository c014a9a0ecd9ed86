join_sources = files(
    'authority.c',
    'join_tokens.c',
    'secure_dir.c',
)
