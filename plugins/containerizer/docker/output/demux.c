#include "demux.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "containers/docker/text.h"

enum {
    FRAME_HEAD = 8,
    RAW_MESSAGE_MAX = 16 * 1024, /* the engine cuts longer lines here */
    /* Messages of the two streams are out of order by at most this time. */
    RACE_S = 2,
};

bool dkr_is_stamp(const char *text, size_t len)
{
    static const char form[] = "dddd-dd-ddTdd:dd:dd.dddddddddZ";

    if (len != DKR_STAMP_LEN) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        if (form[i] == 'd' ? !isdigit((unsigned char)text[i]) : text[i] != form[i]) {
            return false;
        }
    }
    return true;
}

void dkr_demux_init(struct dkr_demux *d,
                    bool is_raw,
                    const struct dkr_position *pos,
                    dkr_bytes_cb on_bytes,
                    void *arg)
{
    *d = (struct dkr_demux){.is_raw = is_raw, .on_bytes = on_bytes, .arg = arg};
    for (int i = 0; pos != NULL && i < DKR_STREAMS; i++) {
        d->pos[i] = pos[i];
        d->seek[i].is_seeking = pos[i].stamp[0] != '\0';
        d->seek[i].skip = pos[i].extra;
    }
}

void dkr_demux_init_untimed(struct dkr_demux *d, dkr_bytes_cb on_bytes, void *arg)
{
    *d = (struct dkr_demux){.is_untimed = true, .on_bytes = on_bytes, .arg = arg};
}

bool dkr_demux_is_inside(const struct dkr_demux *d)
{
    return d->head_len > 0;
}

/* Handle the payload of the current message, which follows its timestamp. */
static void payload(struct dkr_demux *d, const char *data, size_t len)
{
    uint64_t skip = d->seek[d->stream].skip;

    if (d->is_dropped || len == 0) {
        return;
    }
    if (skip >= len) {
        d->seek[d->stream].skip -= len;
        return; /* the position covers these bytes already */
    }
    if (skip > 0) {
        d->seek[d->stream].skip = 0;
        data += skip;
        len -= (size_t)skip;
    }
    d->pos[d->stream].extra += len;
    d->seek[d->stream].has_line_ended = data[len - 1] == '\n';
    d->on_bytes(d->arg, d->stream, data, len);
}

/* Return true if the engine has gone back in its log. Docker gives the same time only to
 * the parts of one line. */
static bool is_repetition(const struct dkr_demux *d)
{
    const char *last = d->pos[d->stream].stamp;
    int order = strcmp(d->stamp, last);
    int64_t last_ms = 0;
    if (order > 0 || (order == 0 && !d->seek[d->stream].has_line_ended)) {
        return false;
    }
    /* If the last message is in the future, the clock was set back instead. */
    return mu_time_parse(last, &last_ms, NULL) == 0 && last_ms <= d->repeating_engine_ms;
}

/* The time of the message is known. Drop the message if it was read before. */
static void begin_message(struct dkr_demux *d)
{
    const struct dkr_position *pos = &d->pos[d->stream];

    d->in_message = true;
    d->is_dropped = false;
    if (d->has_stamp && !d->has_begun) {
        /* The answer begins before the position, unless the engine has rotated that part
         * of its log away. */
        const char *last = dkr_last_stamp(d->pos);
        d->has_gap = last[0] != '\0' && strcmp(d->stamp, last) > 0;
        d->has_begun = true;
    }
    if (!d->seek[d->stream].is_seeking) {
        if (d->repeating_engine_ms == 0 || !d->has_stamp || !is_repetition(d)) {
            return;
        }
        d->seek[d->stream].is_seeking = true;
        d->seek[d->stream].seen_same = 0;
    }
    /* Positions have the same form as times in the log, so they can be compared as
     * strings. A message without a time cannot be compared with the position, so drop
     * it. */
    int order = d->has_stamp ? strcmp(d->stamp, pos->stamp) : -1;
    if (order > 0) {
        /* The log was rotated and starts after the position. So continue with this
         * message. */
        d->seek[d->stream].is_seeking = false;
        return;
    }
    d->is_dropped = true;
    if (order == 0 && ++d->seek[d->stream].seen_same >= pos->same) {
        /* Several messages may have the same time. The position says how many of them
         * were read. */
        d->seek[d->stream].is_seeking = false;
    }
}

static void end_message(struct dkr_demux *d)
{
    struct dkr_position *pos = &d->pos[d->stream];

    if (!d->is_dropped && d->has_stamp) {
        d->messages++;
        /* Count the messages with the same time, so that each of them has a position of
         * its own. */
        if (dkr_equal(pos->stamp, d->stamp)) {
            pos->same++;
        } else {
            memcpy(pos->stamp, d->stamp, sizeof(pos->stamp));
            pos->same = 1;
        }
        /* The bytes that are still to be skipped belong to later messages. */
        pos->extra = d->seek[d->stream].skip;
    }
    d->in_message = false;
    d->has_stamp = false;
    d->start_len = 0;
}

/* Convert a time from the engine's time zone, such as "2014-05-06T09:08:07.5+02:00", to
 * the form that positions use. Then times can be compared as strings. */
static bool read_stamp(const char *text, size_t len, char out[DKR_STAMP_LEN + 1])
{
    enum { SECONDS_LEN = 19 }; /* "2014-05-06T09:08:07" */
    char formatted[MU_TIME_TEXT];
    int64_t wall_ms = 0;

    if (dkr_is_stamp(text, len)) {
        memcpy(out, text, len);
        out[len] = '\0';
        return true;
    }
    if (len <= SECONDS_LEN || text[10] != 'T' ||
        mu_time_parse(text, &wall_ms, NULL) < 0) {
        return false;
    }
    const char *fraction = text + SECONDS_LEN + 1;
    size_t digits = text[SECONDS_LEN] == '.' ? strspn(fraction, "0123456789") : 0;
    mu_time_format(wall_ms, formatted);
    memcpy(out, formatted, SECONDS_LEN);
    memcpy(out + SECONDS_LEN, ".000000000Z", DKR_STAMP_LEN + 1 - SECONDS_LEN);
    memcpy(out + SECONDS_LEN + 1, fraction, digits < 9 ? digits : 9);
    return dkr_is_stamp(out, strlen(out));
}

/* The first word of the message is complete. If it is not a time, it belongs to the
 * payload. has_blank: a space ended the word. */
static void stamp_complete(struct dkr_demux *d, bool has_blank)
{
    size_t len = d->start_len;

    d->start[len] = '\0';
    d->has_stamp = has_blank && read_stamp(d->start, len, d->stamp);
    begin_message(d);
    if (!d->has_stamp) {
        /* Put back the space that ended the word. */
        d->start[len] = ' ';
        payload(d, d->start, len + has_blank);
    }
}

/* Collect the time at the start of a message. It ends at a space, or at the first byte
 * that cannot be part of a time. */
static size_t take_stamp(struct dkr_demux *d, const char *data, size_t len)
{
    /* With frames, the first word cannot extend beyond the end of its frame. */
    size_t max = d->is_raw || len < d->left ? len : (size_t)d->left;
    size_t take = 0;
    bool is_complete = false;
    bool has_blank = false;

    while (take < max && !is_complete) {
        char c = data[take];
        has_blank = c == ' ';
        is_complete = has_blank || d->start_len == DKR_TIME_MAX || c == '\0' ||
                      strchr("0123456789-T:.Z+", c) == NULL;
        if (!is_complete) {
            d->start[d->start_len++] = c;
        }
        take += !is_complete || has_blank;
    }
    if (!d->is_raw) {
        d->left -= take;
        is_complete = is_complete || d->left == 0;
    }
    if (is_complete) {
        stamp_complete(d, has_blank);
    }
    return take;
}

static size_t take_frame_head(struct dkr_demux *d, const char *data, size_t len)
{
    size_t want = FRAME_HEAD - d->head_len;
    size_t take = len < want ? len : want;
    memcpy(d->head + d->head_len, data, take);
    d->head_len += take;
    if (d->head_len == FRAME_HEAD) {
        const unsigned char *h = (const unsigned char *)d->head;
        /* A head has 8 bytes: the stream's type, three zeros, and the length of the
         * payload with the highest byte first. */
        if (h[0] > 3 || h[1] != 0 || h[2] != 0 || h[3] != 0) {
            d->is_broken = true;
            return len;
        }
        /* Type 3 is an error message of the engine about the stream. */
        d->stream = h[0] >= 2 ? DKR_STDERR : DKR_STDOUT;
        d->left =
            (uint64_t)h[4] << 24 | (uint64_t)h[5] << 16 | (uint64_t)h[6] << 8 | h[7];
        d->start_len = 0;
        if (d->left == 0) {
            d->head_len = 0;
        } else if (d->is_untimed) {
            begin_message(d); /* these messages have no time */
        }
    }
    return take;
}

static size_t take_framed(struct dkr_demux *d, const char *data, size_t len)
{
    size_t take = 0;
    if (d->head_len < FRAME_HEAD) {
        return take_frame_head(d, data, len);
    }
    if (!d->in_message) {
        take = take_stamp(d, data, len);
    } else {
        take = len < d->left ? len : (size_t)d->left;
        payload(d, data, take);
        d->left -= take;
    }
    if (d->left == 0) {
        end_message(d);
        d->head_len = 0;
    }
    return take;
}

/* The output of a terminal has no frames. A message ends with its line, or where the
 * engine cuts a long line. */
static size_t take_raw(struct dkr_demux *d, const char *data, size_t len)
{
    if (!d->in_message) {
        size_t taken = take_stamp(d, data, len);
        d->left = RAW_MESSAGE_MAX;
        return taken;
    }
    size_t take = len < d->left ? len : (size_t)d->left;
    const char *end = memchr(data, '\n', take);
    if (end != NULL) {
        take = (size_t)(end - data) + 1;
    }
    payload(d, data, take);
    d->left -= take;
    if (end != NULL || d->left == 0) {
        end_message(d);
    }
    return take;
}

void dkr_demux_feed(struct dkr_demux *d, const char *data, size_t len)
{
    while (len > 0 && !d->is_broken) {
        size_t taken = d->is_raw ? take_raw(d, data, len) : take_framed(d, data, len);
        data += taken;
        len -= taken;
    }
}

const char *dkr_last_stamp(const struct dkr_position *pos)
{
    bool is_stderr_later = strcmp(pos[DKR_STDERR].stamp, pos[DKR_STDOUT].stamp) > 0;
    return pos[is_stderr_later ? DKR_STDERR : DKR_STDOUT].stamp;
}

void dkr_since(const struct dkr_position *pos, char out[DKR_SINCE_SIZE])
{
    const char *stamp = dkr_last_stamp(pos);
    int64_t wall_ms = 0;

    out[0] = '\0';
    /* The log is sorted by time, with errors of at most RACE_S. So everything that is
     * more than RACE_S older than the newer position has been read. */
    if (stamp[0] == '\0' || mu_time_parse(stamp, &wall_ms, NULL) < 0) {
        return;
    }
    /* The engine expects seconds since 1970, with a fraction. */
    (void)snprintf(out, /* fits */
                   DKR_SINCE_SIZE, "%lld.%.9s", (long long)(wall_ms / 1000 - RACE_S),
                   stamp + 20);
}
