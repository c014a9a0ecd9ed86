/* See answers.h. */
#include "answers.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/files.h"

static char *cut_at(char **rest, const char *end)
{
    char *piece = *rest;
    char *at = strstr(piece, end);
    if (at == NULL) {
        return NULL;
    }
    *at = '\0';
    *rest = at + strlen(end);
    return piece;
}

char *hap_next_answer(char **rest)
{
    return cut_at(rest, "\n> ");
}

char *hap_next_line(char **rest)
{
    char *line = *rest;
    size_t len = strcspn(line, "\n");
    if (*line == '\0') {
        return NULL;
    }
    *rest += len + (line[len] != '\0');
    line[len] = '\0';
    return line;
}

size_t hap_split(char *line, char separator, char **out_fields, size_t max)
{
    size_t count = 0;
    while (line != NULL && count < max) {
        char *field = strsep(&line, (char[]){separator, '\0'});
        if (separator != ' ' || *field != '\0') {
            out_fields[count++] = field;
        }
    }
    return count;
}

uint64_t hap_number(const char *text)
{
    return plug_scan_u64(&text);
}

uint64_t hap_count_open(char *text)
{
    enum { OPEN = 4, FIELDS };
    uint64_t sum = 0;
    for (char *line; (line = hap_next_line(&text)) != NULL;) {
        char *f[FIELDS];
        sum += hap_split(line, ',', f, FIELDS) == FIELDS ? hap_number(f[OPEN]) : 0;
    }
    return sum;
}

struct old_worker {
    int pid;
    uint64_t reloads;
};

static int by_reloads(const void *a, const void *b)
{
    const struct old_worker *x = a, *y = b;
    return (x->reloads > y->reloads) - (x->reloads < y->reloads);
}

const char *hap_processes_command(bool lists_early)
{
    return lists_early ? "@1 show info;show proc" : "show proc";
}

static int read_pid(const char *info)
{
    const char *pid = strstr(info, "\nPid: ");
    return pid != NULL ? (int)hap_number(pid + strlen("\nPid: ")) : 0;
}

char *hap_answers_of(char *answers, int pid)
{
    const char *info = answers != NULL ? hap_next_answer(&answers) : NULL;
    return info != NULL && read_pid(info) == pid ? answers : NULL;
}

bool hap_read_processes(char *text, bool *lists_early, struct hap_processes *out)
{
    int answering = read_pid(text);
    struct hap_processes found = {0};
    struct old_worker old[PLUG_COUNT_OF(found.old)];
    size_t len = strlen(text);
    bool is_old = false;
    if (len < 2 || strcmp(text + len - 2, "\n\n") != 0) {
        return false;
    }
    for (char *line; (line = hap_next_line(&text)) != NULL;) {
        char *f[7]; /* the longest line is "7 master 3 [failed: 1] 0d00h00m01s 3.2.1" */
        bool is_heading = line[0] == '#';
        size_t count = !is_heading ? hap_split(line, ' ', f, PLUG_COUNT_OF(f)) : 0;
        if (is_heading) {
            is_old = strcmp(line, "# old workers") == 0;
        } else if (count < 3) {
            continue;
        } else if (strcmp(f[1], "master") == 0) {
            found.reloads = hap_number(f[2]);
            *lists_early = strverscmp(f[count - 1], "3.1") >= 0;
        } else if (strcmp(f[1], "worker") == 0 &&
                   (!is_old ||
                    (found.worker == 0 && (int)hap_number(f[0]) == answering))) {
            found.worker = (int)hap_number(f[0]);
        } else if (is_old && found.old_count < PLUG_COUNT_OF(old) &&
                   (int)hap_number(f[0]) > 1) {
            old[found.old_count++] =
                (struct old_worker){(int)hap_number(f[0]), hap_number(f[2])};
        }
    }
    if (found.worker <= 1 || (*lists_early && found.worker != answering)) {
        return false;
    }
    qsort(old, found.old_count, sizeof(*old), by_reloads);
    for (size_t i = 0; i < found.old_count; i++) {
        found.old[i] = old[i].pid;
    }
    *out = found;
    return true;
}

bool hap_is_gone(const char *answer)
{
    return strstr(answer, "Can't find the target PID") != NULL;
}

/* An old worker that ends in the middle of a question leaves it without an answer. */
bool hap_is_whole_answer(const char *answer)
{
    size_t len = strlen(answer);
    return len >= 2 && strcmp(answer + len - 2, "\n\n") == 0;
}

/* Some alerts tell of a service without instances, of a question to a worker that is just
 * ending, or of descriptors for health checks that never run at once. */
bool hap_is_real_alert(const char *line)
{
    return strncmp(line, "[ALERT]", 7) == 0 &&
           strstr(line, "has no server available") == NULL &&
           strstr(line, "Cannot transfer the fd") == NULL &&
           strstr(line, "FD limit (") == NULL;
}
