/* See words.h. */
#include "peers/older/words.h"

#include <string.h>

#include <muster/task.h>

/* If text begins with `words` and a number up to 255, return the rest of the text. */
static const char *read_byte(const char *text, const char *words, uint16_t *out)
{
    if (text == NULL || strncmp(text, words, strlen(words)) != 0) {
        return NULL;
    }
    const char *digits = text + strlen(words), *at = digits;
    unsigned n = 0;
    for (; *at >= '0' && *at <= '9' && n <= UINT8_MAX; at++) {
        n = n * 10 + (unsigned)(*at - '0');
    }
    *out = (uint16_t)n;
    return at > digits && n <= UINT8_MAX ? at : NULL;
}

#define EXITED "exited with status "
#define SIGNALLED "ended by signal "
#define TERMINATED "terminated by " /* and then "SIGKILL (9)" */

bool plug_older_wait_status(const char *message, uint16_t *out)
{
    const char *text = message != NULL ? message : "", *named = strstr(text, TERMINATED);
    uint16_t n = 0;
    if (read_byte(strstr(text, EXITED), EXITED, &n) != NULL) {
        *out = (uint16_t)(n << 8);
    } else if (read_byte(strstr(text, SIGNALLED), SIGNALLED, &n) != NULL ||
               (named != NULL && read_byte(strchr(named, '('), "(", &n) != NULL)) {
        *out = n;
    } else {
        return false;
    }
    return true;
}

static bool is_rest(const char *rest, const char *text)
{
    return rest != NULL && strcmp(rest, text) == 0;
}

uint8_t plug_older_plain_end(const char *message, uint16_t *out)
{
    uint16_t n = 0;
    const char *docker = read_byte(message, "Container " EXITED, &n);
    bool is_of_command = is_rest(read_byte(message, EXITED, &n), "") ||
                         is_rest(read_byte(message, SIGNALLED, &n), "") ||
                         (strstr(message, TERMINATED) == message &&
                          is_rest(read_byte(strchr(message, '('), "(", &n), ")"));
    if ((!is_of_command && !is_rest(read_byte(docker, " (signal ", &n), ")")) ||
        !plug_older_wait_status(message, out)) {
        return MU_END_UNKNOWN;
    }
    return is_of_command ? MU_END_OF_COMMAND : MU_END_OF_CONTAINER;
}

bool plug_is_marathon_pattern_fault(const char *fault)
{
    return strstr(fault, "must fully match") == fault;
}
