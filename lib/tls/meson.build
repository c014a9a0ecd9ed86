tls_sources = files(
    'openssl_library.c',
    'tls_context.c',
    'tls_ends.c',
    'tls_identity.c',
    'tls_session.c',
    'tls_words.c',
)
