/* The source of a Compose service: the settings of its file, by their keys, such as
 * {"ports": ["8000:80"], "restart": "always"}. The CLI writes it
 * (cli/translate/source.h), and the service's description stores it.
 *
 * It only names changes. No comparison of versions sees it, and no response contains it.
 *
 * A definition can change without its file: by an edit, by a CLI that sends no source, or
 * by a rollback that keeps a part of the newer version. So a deploy seals the source with
 * a hash of the definition, and the source counts only while that hash matches. Pure. */
#ifndef MRT_CODEC_SOURCE_H
#define MRT_CODEC_SOURCE_H

#include <muster/app.h>
#include <muster/json_writer.h>

struct json_t;

/* Has a request brought a source for this app or task of a job? */
bool mrt_source_awaits_seal(const struct mu_app *task);
/* Seal such a source. Nobody else may have seen the description yet. */
void mrt_source_seal(const struct mu_app *task, uint64_t hash);
/* Return the source, which the caller owns. NULL unless it has this seal. */
struct json_t *mrt_source_open(const struct mu_app *task, uint64_t hash);

/* For a record that stores a definition in the API's form, which lacks the source. The
 * rule of mrt_source_seal() applies to `task` when it is decoded. */
void mrt_source_encode(struct mu_jw *w, const struct mu_app *task);
void mrt_source_decode(const struct json_t *record, const struct mu_app *task);

#endif
