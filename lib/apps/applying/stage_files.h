/* What the CLI uploads into a stage (cli/apply/README.md): each new file or link
 * under the name of its hash, and three lists in the format of containers/volume_files.h.
 */
#ifndef PLUG_APPLYING_STAGE_FILES_H
#define PLUG_APPLYING_STAGE_FILES_H

/* The paths that change, from the hash `was` to `hash`, with their owners and modes. */
#define PLUG_STAGE_MOVES "moves"
/* The volume's record while these paths change, and afterwards. */
#define PLUG_STAGE_ANNOUNCED "announced"
#define PLUG_STAGE_RECORD "record"

/* All launches with project files on an agent wait while it places a stage. The bytes
 * are those of the new files and of the replaced ones. */
enum { PLUG_STAGE_MOVES_MAX = 5000, PLUG_STAGE_BYTES_MAX = 1 << 30 };

#endif
