/* The books and the copies in the store. The key of a book is "p" and the project's id.
 * That of a copy is "c", the project's id, a blank, and the copy's name.
 *
 * The functions change the memory at once, and plug_records_save() follows with
 * p->version. Loop thread. */
#ifndef PRJ_CODEC_RECORDS_H
#define PRJ_CODEC_RECORDS_H

#include "project.h"

extern const struct plug_record_kind prj_record_kinds[];
/* The words for the enums of book.h, in records and answers. */
extern const char *const prj_kind_names[], *const prj_outcome_names[],
                                               *const prj_event_names[];

/* Add the stored projects, without reading them. */
void prj_records_list(struct prj *p);
/* Does nothing the second time. Errors: those of the store. */
int prj_records_read(struct prj *p, struct prj_project *j);
/* Store the book if it has changed, and the copies that it needs. `older` is the survey
 * before the present one, or NULL. Old releases give way if room is scarce. */
void prj_records_write(struct prj *p,
                       struct prj_project *j,
                       const struct prj_survey *older);
/* For release records. False: the store has no space, or does not have the key. */
bool prj_records_put(struct prj *p, const char *key, const char *text);
bool prj_records_erase(struct prj *p, const char *key);
/* See codec_maintenance.h. The caller frees the key. */
char *prj_maintenance_key(const char *project);
/* For struct plug_records_user. */
void prj_records_collect(void *prj, struct plug_batch *batch);
void prj_records_forget_saved(struct prj *p, uint64_t version);

/* The decoders return NULL for a copy of the other kind, or one that they cannot read. */
void prj_copy_encode(const struct prj_copy *c, struct mu_buf *out);
struct mu_app *prj_app_copy_decode(const void *value, size_t len);
struct job *prj_job_copy_decode(const void *value, size_t len);

/* The job in the form of mrt_comparable_create(). */
json_t *prj_job_comparable(const struct job *job);
/* With ignores_pause, it does not count whether the schedule is enabled. */
bool prj_jobs_are_alike(const struct job *a, const struct job *b, bool ignores_pause);

#endif
