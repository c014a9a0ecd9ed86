/* See header_limit.h. */
#include "join/header_limit.h"

#include <stdbool.h>
#include <string.h>

#include "base/alloc.h"
#include "join/secure_dir.h"

#define BLANKS " \t\r"

/* Return what follows the '=' in the last line that sets this flag, or NULL. */
static const char *find_value(const char *text, const char *name)
{
    const char *value = NULL;
    for (const char *line = text; line != NULL; line = strchr(line, '\n')) {
        line += strspn(line, BLANKS "\n-");
        if (strncmp(line, name, strlen(name)) == 0) {
            const char *rest = line + strlen(name);
            rest += strspn(rest, BLANKS);
            value = *rest == '=' ? rest + 1 : value;
        }
    }
    return value;
}

/* The agent checks the unit and the range. This keeps other text out of its file. */
static size_t size_length(const char *text)
{
    return text[0] >= '0' && text[0] <= '9' ? strspn(text, "0123456789.BKMbkm") : 0;
}

char *header_limit_read(const char *config_dir)
{
    struct mu_error err;
    mu_auto_free char *text = NULL;
    if (secure_dir_read(config_dir, "agent.conf", &text, &err) < 0) {
        return NULL;
    }
    const char *value = find_value(text, HEADER_LIMIT_FLAG);
    if (value == NULL) {
        return NULL;
    }
    value += strspn(value, BLANKS "\"'");
    size_t len = size_length(value);
    bool is_whole = len > 0 && strcspn(value + len, BLANKS "\n\"'#") == 0;
    return is_whole ? mu_xstrndup(value, len) : NULL;
}

int header_limit_propose(const char *config_dir, const char *size, struct mu_error *err)
{
    if (size[0] == '\0' || size[size_length(size)] != '\0') {
        return mu_fail(err, MU_E_INVALID,
                       "the master's --" HEADER_LIMIT_FLAG " is not a size");
    }
    mu_auto_free char *text = NULL;
    int status = secure_dir_read(config_dir, "agent.conf", &text, err);
    /* A file that chooses the api plugins may lack the one that has this flag. */
    if (status < 0 || find_value(text, HEADER_LIMIT_FLAG) != NULL ||
        find_value(text, "api") != NULL) {
        return status;
    }
    return secure_dir_set_flag(config_dir, false, HEADER_LIMIT_FLAG, size, err);
}
