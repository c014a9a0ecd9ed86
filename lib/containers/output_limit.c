#include "output_limit.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define RESERVE_SHARE 20
#define RESERVE_MAX (UINT64_C(1) << 30)

/* A hole does not shorten a file, so the file's length counts all output that was ever
 * written. But file systems limit the length of a file (ext4: 16 TiB). So a file is
 * emptied when it exceeds the following length. */
#define APPARENT_SIZE_MAX ((off_t)1 << 40)

/* Readers must notice that output is missing. So one marker is written into the first
 * block of the file, which is never removed, and a second marker where the kept output
 * begins. The second marker overwrites some bytes of the output. */
static void mark_begin(int fd, off_t from)
{
    char text[PLUG_OUTPUT_BLOCK] = "";
    (void)snprintf(text, sizeof(text), /* fits */
                   "[muster: the output up to byte %lld was cut off]\n", (long long)from);
    (void)!pwrite(fd, text, sizeof(text), 0); /* a failure only loses the marker */
}

static void mark_cut(int fd, off_t from)
{
    static const char text[] = "\n[muster: older output was cut off, because of a low "
                               "disk, max-size or --max_sandbox_log_size]\n";
    /* A failure only loses the marker. */
    (void)!pwrite(fd, text, sizeof(text) - 1, from);
}

uint64_t plug_output_shortage(int fd, enum plug_output_level level)
{
    struct statvfs fs;
    if (fstatvfs(fd, &fs) < 0) {
        return 0;
    }
    uint64_t reserve = (uint64_t)fs.f_blocks * fs.f_frsize / RESERVE_SHARE;
    uint64_t wanted = (reserve < RESERVE_MAX ? reserve : RESERVE_MAX) * level / 100;
    uint64_t left = (uint64_t)fs.f_bavail * fs.f_frsize;
    return left < wanted ? wanted - left : 0;
}

off_t plug_output_oldest(int fd)
{
    /* Two processes may cut one file. The slower one leaves its marker inside the hole,
     * as a single block. */
    off_t oldest = 0;
    for (;;) {
        off_t next = lseek(fd, oldest + PLUG_OUTPUT_BLOCK, SEEK_DATA);
        if (next <= oldest + PLUG_OUTPUT_BLOCK) {
            return oldest;
        }
        oldest = next;
    }
}

off_t plug_output_cut(int fd, off_t size, uint64_t keep_bytes)
{
    const int hole = FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE;
    off_t from = (size - (off_t)keep_bytes) / PLUG_OUTPUT_BLOCK * PLUG_OUTPUT_BLOCK;
    if (from > PLUG_OUTPUT_BLOCK && size <= APPARENT_SIZE_MAX &&
        fallocate(fd, hole, PLUG_OUTPUT_BLOCK, from - PLUG_OUTPUT_BLOCK) == 0) {
        mark_begin(fd, from);
        mark_cut(fd, from);
        return from;
    }
    if (ftruncate(fd, 0) == 0) {
        /* The file system supports no holes, or the file has become too long. So empty
         * the file. */
        mark_cut(fd, 0);
    }
    return 0;
}

off_t plug_output_limit(int fd, off_t old_size, uint64_t max)
{
    struct stat st;
    if (fstat(fd, &st) < 0) {
        return old_size;
    }
    off_t steps = st.st_size / PLUG_OUTPUT_STEP - old_size / PLUG_OUTPUT_STEP;
    bool is_short = steps > 0 && plug_output_shortage(fd, PLUG_OUTPUT_STOP_GROWTH) > 0;
    if (!is_short && (max == 0 || (uint64_t)st.st_size <= max)) {
        return st.st_size;
    }
    off_t has = st.st_size - plug_output_oldest(fd), keep = has;
    if (max > 0 && has > (off_t)max) {
        keep = (off_t)(max / 2);
    } else if (is_short && has > PLUG_OUTPUT_STEP) {
        keep = has - (steps + 1) * PLUG_OUTPUT_STEP;
        keep = keep < PLUG_OUTPUT_MAX_MIN ? PLUG_OUTPUT_MAX_MIN : keep;
    }
    /* The cut writes into the middle of the file, which O_APPEND would prevent. */
    if (keep < has && fcntl(fd, F_SETFL, 0) == 0) {
        (void)plug_output_cut(fd, st.st_size, (uint64_t)keep);
        (void)fcntl(fd, F_SETFL, O_APPEND); /* as it was, so it is allowed */
    }
    return st.st_size;
}
