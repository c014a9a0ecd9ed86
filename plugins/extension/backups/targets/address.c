/* See address.h. */
#include "targets/address.h"

#include <regex.h>
#include <stdio.h>
#include <string.h>

/* No name begins with a hyphen or has a blank, because it is an argument of ssh. */
#define USER "([A-Za-z0-9_][A-Za-z0-9_.-]{0,63})"
#define HOST "([A-Za-z0-9][A-Za-z0-9_.-]*)"
#define PORT "(:([0-9]{1,5}))?"
#define PATH "[A-Za-z0-9_./+=-]+"
#define VARIABLE "^[ \t]*(export +)?([A-Z_]+=)[\"']?([^ \t\"']+)[\"']?[ \t]*$"

enum { GROUPS = 5, URL_MAX = 255 };

static bool matches(const char *url, const char *pattern, regmatch_t out[GROUPS])
{
    regex_t compiled;
    if (strlen(url) > URL_MAX || regcomp(&compiled, pattern, REG_EXTENDED) != 0) {
        return false;
    }
    bool is_match = regexec(&compiled, url, GROUPS, out, 0) == 0;
    regfree(&compiled);
    return is_match;
}

static void copy_group(const char *url, regmatch_t group, char *out, size_t size)
{
    if (group.rm_so >= 0) {
        (void)snprintf(out, size, "%.*s", group.rm_eo - group.rm_so, url + group.rm_so);
    }
}

static int parse_variables(const char *at, struct bk_address *out, struct mu_error *err)
{
    static const char *const names[BK_S3_VARIABLES] = {
        "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=", "AWS_DEFAULT_REGION="};
    for (size_t len; *at != '\0'; at += len + strspn(at + len, "\r\n")) {
        len = strcspn(at, "\r\n");
        char line[URL_MAX + 2]; /* a line that is cut is too long for a match */
        regmatch_t groups[GROUPS];
        (void)snprintf(line, sizeof(line), "%.*s", (int)len, at);
        if (strchr("#", line[strspn(line, " \t")]) != NULL) {
            continue; /* a comment, or an empty line */
        }
        size_t i = matches(line, VARIABLE, groups) ? 0 : BK_S3_VARIABLES;
        while (i < BK_S3_VARIABLES &&
               strncmp(line + groups[2].rm_so, names[i], strlen(names[i])) != 0) {
            i++;
        }
        if (i == BK_S3_VARIABLES) {
            return mu_fail(err, MU_E_INVALID,
                           "each line of the credentials must be %s, %s or %s and a "
                           "value without spaces",
                           names[0], names[1], names[2]);
        }
        (void)snprintf(out->variables[i], sizeof(out->variables[i]), "%s%.*s", names[i],
                       groups[3].rm_eo - groups[3].rm_so, line + groups[3].rm_so);
    }
    /* Without both keys, restic would ask the metadata service of a cloud for some. */
    return out->variables[0][0] != '\0' && out->variables[1][0] != '\0'
               ? 0
               : mu_fail(err, MU_E_INVALID, "S3 needs --login=FILE with %s... and %s...",
                         names[0], names[1]);
}

int bk_address_parse(const char *url,
                     const char *login,
                     struct bk_address *out,
                     struct mu_error *err)
{
    regmatch_t groups[GROUPS];
    *out = (struct bk_address){.port = "22"};
    if (matches(url, "^/[^[:cntrl:]]+$", groups)) {
        out->kind = BK_DIRECTORY;
        return login[0] == '\0'
                   ? 0
                   : mu_fail(err, MU_E_INVALID, "a directory takes no credentials");
    }
    if (matches(url, "^s3:(https?://)?" HOST PORT "/[A-Za-z0-9]" PATH "$", groups)) {
        out->kind = BK_S3;
        return parse_variables(login, out, err);
    }
    if (!matches(url, "^sftp://" USER "@" HOST PORT "/" PATH "$", groups) &&
        !matches(url, "^sftp:" USER "@" HOST ":" PATH "$", groups)) {
        return mu_fail(err, MU_E_INVALID,
                       "the URL must be /DIR, s3:https://HOST/BUCKET, sftp:USER@HOST:DIR "
                       "or sftp://USER@HOST:PORT//DIR, without a password or an option, "
                       "and in at most %d bytes",
                       URL_MAX);
    }
    out->kind = BK_SFTP;
    copy_group(url, groups[1], out->user, sizeof(out->user));
    copy_group(url, groups[2], out->host, sizeof(out->host));
    copy_group(url, groups[4], out->port, sizeof(out->port));
    return strncmp(login, "-----BEGIN", strlen("-----BEGIN")) == 0
               ? 0
               : mu_fail(err, MU_E_INVALID,
                         "SFTP needs --login=FILE with a private key of SSH that has no "
                         "passphrase");
}
