/* Reads the answers of HAProxy's sockets (management.txt, section 9.3). The functions cut
 * the text into pieces in place. No I/O. */
#ifndef HAP_ANSWERS_H
#define HAP_ANSWERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each takes memory, and the list of some hundreds would be cut off. */
#define HAP_OLD_WORKERS_MAX 64

/* Each returns the next piece and moves *rest behind it, or returns NULL at the end. An
 * answer ends with the next prompt, so an answer that was cut off is not returned. */
char *hap_next_answer(char **rest);
char *hap_next_line(char **rest);
/* Returns the number of fields. A blank as the separator stands for any run of blanks. */
size_t hap_split(char *line, char separator, char **out_fields, size_t max);
uint64_t hap_number(const char *text);

/* The sum of the open connections in an answer to "show stat". */
uint64_t hap_count_open(char *text);

struct hap_processes {
    uint64_t reloads; /* those that failed too */
    int worker;
    int old[2 * HAP_OLD_WORKERS_MAX]; /* the youngest first */
    size_t old_count;
};
/* Since 3.1, the master lists a new worker before that has read its configuration. If it
 * fails, the worker that serves stays among the old ones. So such a master is also asked
 * which worker answers. */
const char *hap_processes_command(bool lists_early);
/* Read the answer. Returns false if it is cut off, or names no worker that is ready.
 * Even then, *lists_early is updated if the answer has the master's version. */
bool hap_read_processes(char *text, bool *lists_early, struct hap_processes *out);

/* The answers behind that of "show info". NULL if they are NULL, or from another process.
 */
char *hap_answers_of(char *answers, int pid);

/* For the answer of an old worker. */
bool hap_is_gone(const char *answer);
bool hap_is_whole_answer(const char *answer);
/* For a line of HAProxy's output. */
bool hap_is_real_alert(const char *line);

#endif
