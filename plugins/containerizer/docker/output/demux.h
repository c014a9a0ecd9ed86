/* Splits the engine's log stream into the bytes of stdout and stderr, and keeps the
 * position that each of the two streams has reached.
 *
 * The agent reads the log with timestamps: each message starts with its time and a space.
 * Without a TTY, messages come in frames ([type,0,0,0,length BE32] payload). With a TTY
 * there are no frames. Then a message ends at a line feed or after 16 KiB, where the
 * engine cuts longer lines.
 *
 * The demuxer removes the times and uses them as positions. A position has three parts.
 * `stamp` is the time of the last message that was read. `same` is the number of messages
 * with exactly this time that were read. `extra` is the number of bytes that were read
 * after these messages. To continue without loss or repetition, read the log from the
 * time `stamp` or from a little earlier. The demuxer drops everything before the
 * position.
 *
 * The output of a program that runs beside a task (exec/) has the same frames, but no
 * times.
 *
 * Pure. The data may arrive in pieces of any size. */
#ifndef DKR_OUTPUT_DEMUX_H
#define DKR_OUTPUT_DEMUX_H

#include <muster/abi.h>

enum { DKR_STDOUT = 0, DKR_STDERR = 1, DKR_STREAMS = 2, DKR_STAMP_LEN = 30 };
/* The length of the longest time, which has a time zone. */
enum { DKR_TIME_MAX = 35 };

struct dkr_position {
    char stamp[DKR_STAMP_LEN + 1]; /* "" before the first message */
    uint32_t same;                 /* messages read with exactly this time */
    uint64_t extra;                /* bytes read after those messages */
};

typedef void (*dkr_bytes_cb)(void *arg, int stream, const char *data, size_t len);

struct dkr_demux {
    struct dkr_position pos[DKR_STREAMS]; /* after all bytes given to on_bytes */
    bool is_broken;                       /* not a valid log stream: read it again */
    /* The log begins after the position, so the messages in between are lost. It is set
     * before on_bytes gets the first message. The caller clears it. */
    bool has_gap;
    uint64_t messages; /* new ones; the caller may reset the count */
    /* When Docker before 23 rotates its log, it sends the first messages of the new file
     * twice. For such an engine, the caller sets this to the current time before each
     * dkr_demux_feed(), and the demuxer drops the repetitions. 0: keep all messages. */
    int64_t repeating_engine_ms;

    /* internal */
    bool is_raw, is_untimed;
    bool has_begun; /* a message with a time was seen */
    dkr_bytes_cb on_bytes;
    void *arg;
    struct {
        /* Messages up to the position are dropped, because they were read before. */
        bool is_seeking;
        bool has_line_ended; /* with the last message */
        uint32_t seen_same;  /* messages seen with the time pos.stamp */
        uint64_t skip;       /* bytes to drop after pos is found */
    } seek[DKR_STREAMS];
    char head[8]; /* of the frame */
    size_t head_len;
    /* The first bytes of the message, which may be its time. */
    char start[DKR_TIME_MAX + 1];
    size_t start_len;
    char stamp[DKR_STAMP_LEN + 1]; /* the time of the message; on_bytes may read it */
    bool has_stamp, in_message, is_dropped;
    int stream;
    /* The bytes that are left in the frame. Without frames, the bytes that are left until
     * the engine cuts the message. */
    uint64_t left;
};

/* Start at the positions in pos (an array of DKR_STREAMS). NULL: start at the
 * beginning. */
void dkr_demux_init(struct dkr_demux *d,
                    bool is_raw,
                    const struct dkr_position *pos,
                    dkr_bytes_cb on_bytes,
                    void *arg);
/* Read frames without times, as in the output of an exec. */
void dkr_demux_init_untimed(struct dkr_demux *d, dkr_bytes_cb on_bytes, void *arg);
/* Return true if the data so far ends inside a frame. */
bool dkr_demux_is_inside(const struct dkr_demux *d);
void dkr_demux_feed(struct dkr_demux *d, const char *data, size_t len);

/* Return the time of the later of the two positions, or "". */
const char *dkr_last_stamp(const struct dkr_position *pos);

/* Write the value of the engine's `since` parameter that continues both streams. The
 * value is two seconds before the later of the two positions. Messages of the two streams
 * are out of order by at most two seconds, so all messages that are older than the value
 * have been read. "" means the beginning of the log. */
enum { DKR_SINCE_SIZE = 40 };
void dkr_since(const struct dkr_position *pos, char out[DKR_SINCE_SIZE]);

/* Return true if the text has the form "2014-05-06T07:08:09.012345678Z". */
bool dkr_is_stamp(const char *text, size_t len);

#endif
