/* The logs that SQLite and DuckDB keep beside a database file. */
#ifndef PLUG_DATABASE_LOGS_H
#define PLUG_DATABASE_LOGS_H

/* An initializer: the name of a log is that of its database, and one of these. */
#define PLUG_DATABASE_LOG_SUFFIXES                                                       \
    {                                                                                    \
        "-wal", "-journal", ".wal"                                                       \
    }

#endif
