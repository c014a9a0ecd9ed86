/* Checks the URL and the login of a target. Pure. The plugin and muster-volume use it. */
#ifndef BACKUPS_TARGETS_ADDRESS_H
#define BACKUPS_TARGETS_ADDRESS_H

#include <muster/error.h>

enum { BK_S3_VARIABLES = 3 };

struct bk_address {
    enum { BK_DIRECTORY, BK_S3, BK_SFTP } kind;
    char user[65], host[256], port[6];    /* SFTP */
    char variables[BK_S3_VARIABLES][256]; /* S3: "NAME=value" or "" */
};

/* login is "" if there is none. No error quotes the input, which may hold a password. */
int bk_address_parse(const char *url,
                     const char *login,
                     struct bk_address *out,
                     struct mu_error *err);

#endif
