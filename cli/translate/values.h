/* Parses the scalars of Compose files. Each function writes its result only if the whole
 * text has the form, and returns whether it has. */
#ifndef MU_CLI_TRANSLATE_VALUES_H
#define MU_CLI_TRANSLATE_VALUES_H

#include <stdint.h>

#include "cli/translate/tree.h"

struct cmp_range {
    unsigned first, last;
};

/* "512m", "1.5GB" or "-1". The units are powers of 1024. */
bool cmp_parse_bytes(const char *text, int64_t *out_bytes);
/* "1m30s" or "0.5s". */
bool cmp_parse_duration(const char *text, int64_t *out_ms);
/* A mode is octal, unless it is a number of YAML without a leading 0. */
bool cmp_parse_mode(const char *text, bool is_quoted, unsigned *out_mode);
/* "80" or "8000-8010". */
bool cmp_parse_range(const char *text, struct cmp_range *out);
/* Split the scalar as a shell splits words, and return the list. A fault is an error. */
struct cmp_node *cmp_split_words(struct cmp_run *r, const struct cmp_node *line);
/* The number at a path that forms.c has checked. */
double cmp_number(const struct cmp_node *map, const char *path, double if_absent);

#endif
