/* One run of the program `muster-volume`, which does one step. Loop thread. */
#ifndef BACKUPS_RUN_H
#define BACKUPS_RUN_H

#include "parts.h"

struct bk_run;

/* Gets each line of the step's answer. After the last one, the run is freed. */
typedef void (*bk_line_cb)(void *arg, const json_t *line, bool is_last);

/* The run copies the order. cb runs later, and gets a last line in every case. */
struct bk_run *
bk_run_begin(struct bk_env *env, const json_t *order, bk_line_cb cb, void *arg);
/* End the program with all its children. The last line follows when they are gone. */
void bk_run_stop(struct bk_run *r);

/* The program can pass sockets along with its answer. cb takes each with uv_accept(). */
struct uv_stream_s;
void bk_run_on_socket(struct bk_run *r, void (*cb)(void *arg, struct uv_stream_s *from));

#endif
