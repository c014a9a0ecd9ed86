/* See access_log.h. */
#include "access_log.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

#define LOG_PIECE_BYTES ((size_t)16 * 1024)

/* Returns -EFBIG if the file has no room. Each piece opens it anew, so people may move or
 * delete it. */
static int append_piece(const struct hap_access_log *log)
{
    struct stat st;
    int fd =
        open(log->edge.log_path,
             O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0640);
    int rc;
    if (fd < 0 || fstat(fd, &st) < 0) {
        rc = -errno;
    } else if (!S_ISREG(st.st_mode)) {
        rc = -EINVAL;
    } else if ((uint64_t)st.st_size + log->lines.len > log->edge.log_bytes / 2) {
        rc = -EFBIG;
    } else {
        rc = plug_write_all(fd, log->lines.data, log->lines.len);
        /* A full disk must not leave half a line. */
        rc = rc < 0 && ftruncate(fd, st.st_size) < 0 ? -errno : rc;
    }
    plug_close(fd);
    return rc;
}

void hap_log_flush(struct hap_access_log *log)
{
    if (log->line_count == 0) {
        return;
    }
    log->status = append_piece(log);
    if (log->status == -EFBIG) {
        mu_auto_free char *older = plug_format("%s.1", log->edge.log_path);
        log->status = rename(log->edge.log_path, older) < 0 ? -errno : append_piece(log);
    }
    if (log->status < 0) {
        log->host->counter_add(log->host, "traffic/gateway/log_lines_lost_total",
                               (double)log->line_count);
    }
    mu_buf_release(&log->lines);
    log->line_count = 0;
}

bool hap_log_take(struct hap_access_log *log, const char *line)
{
    /* An agent that ended may have read the beginning of a line, and HAProxy's messages
     * may come in pieces. Neither must get into the file, and a visitor's text must not
     * pass for a message. */
    const char *begin = strstr(line, "{\"time\":\"");
    size_t len = strlen(line);
    if (len < 2 || strcmp(line + len - 2, "\"}") != 0) {
        return false;
    }
    if (begin != NULL && log->edge.log_path != NULL) {
        if (log->line_count++ == 0) {
            mu_buf_init(&log->lines, 2 * LOG_PIECE_BYTES);
        }
        (void)mu_buf_printf(&log->lines, "%s\n", begin);
        if (log->lines.len >= LOG_PIECE_BYTES) {
            hap_log_flush(log);
        }
    }
    return true;
}

void hap_log_problem(const struct hap_access_log *log, struct mu_buf *out)
{
    if (log->status < 0) {
        (void)mu_buf_printf(out, "The access log '%.200s' cannot be written: %s. ",
                            log->edge.log_path, mu_strerror(log->status));
    }
}
