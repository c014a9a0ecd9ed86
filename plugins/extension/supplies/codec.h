/* A report as JSON, for the way to the leader. Unknown members and kinds are left out,
 * so a later version can add some. Any thread. */
#ifndef SUP_CODEC_H
#define SUP_CODEC_H

#include <jansson.h>

#include "report.h"
#include "reserve.h"

/* One line, with its end. The caller frees it. */
char *sup_report_encode(const struct sup_report *r);
/* Replace *out. Return false, and change nothing, if the input is no report. */
bool sup_report_decode(const json_t *json, struct sup_report *out);
bool sup_report_parse(const char *text, struct sup_report *out);
/* The directory of a PATH or MOUNT disk, or NULL. The caller frees it. */
char *sup_decode_disk_root(const struct mu_resource *resource);

/* What masters tell each other about their disks. See struct sup_successors. */
struct sup_disk_health {
    bool is_writing, is_reliable;
};
json_t *sup_disk_health_encode(struct sup_disk_health health);
struct sup_disk_health sup_disk_health_parse(const char *text);

/* The body of the leader's question to an agent. */
json_t *sup_question_encode(enum sup_reserve_order reserve);
enum sup_reserve_order sup_question_parse(const char *body, size_t len);

#endif
