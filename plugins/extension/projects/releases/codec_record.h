/* Release records in the store of the projects. The key "r" + ID has the phase, which
 * changes. The large parts never change, and are cut into pieces with the keys
 * "d" + ID + " changes N" and "d" + ID + " apps N". Each goes when it is no longer
 * needed.
 *
 * As in codec_records.h, the functions change the memory, and one commit follows. */
#ifndef REL_CODEC_RECORD_H
#define REL_CODEC_RECORD_H

#include "releases/record.h"

extern const char *const rel_result_names[REL_RESULT_COUNT];

/* Both set r->progress.store_version, or else lacks_space. */
void rel_record_store_new(struct rel_record *r);
void rel_record_store_phase(struct rel_record *r);
void rel_record_erase(const struct rel_record *r);
/* Fill p->releases, oldest first. */
void rel_records_load(struct prj *p);

#endif
