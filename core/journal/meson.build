runtime_sources += files(
    'journal.c',
    'journal_file.c',
    'journal_format.c',
)
