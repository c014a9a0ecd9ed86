/* Encodes the journal's file format, and decides which bytes of a file are valid.
 *
 * These functions do no I/O and no allocation, and any thread may call them.
 * core/journal/README.md describes the format. It also explains how a reader tells a
 * torn tail (a write that a crash interrupted) from damage. All integers are
 * little-endian.
 *
 *   file   = header, frame...
 *   header = magic[8] version:u32 header_bytes:u32 id[16] zero[28] crc:u32
 *            (64 bytes)
 *   frame  = marker:u32 len:u32 seq:u64 group:u64 payload_crc:u32 frame_crc:u32
 *            (32 bytes), then payload[len]
 */
#ifndef MU_JOURNAL_JOURNAL_FORMAT_H
#define MU_JOURNAL_JOURNAL_FORMAT_H

#include <muster/journal.h>

#define JOURNAL_HEADER_BYTES 64u
#define JOURNAL_FRAME_BYTES 32u
#define JOURNAL_ID_BYTES 16u
#define JOURNAL_VERSION 1u

/* A random number that each file gets when it is created. The checksum of a frame covers
 * this id and the frame's offset. So bytes from another file, or from another place in
 * this file, never pass as a frame. */
struct journal_id {
    uint8_t bytes[JOURNAL_ID_BYTES];
};

enum journal_frame_kind {
    JOURNAL_RECORD = 1,
    /* A seal has no payload. It is written when the file is closed cleanly, and after a
     * torn tail was cut off. */
    JOURNAL_SEAL,
};

/* out has room for JOURNAL_HEADER_BYTES. */
void journal_header_encode(const struct journal_id *id, uint8_t *out);
/* Errors: MU_E_CORRUPT, MU_E_UNSUPPORTED (a newer version wrote the file). */
MU_NODISCARD int journal_header_decode(const uint8_t *data,
                                       size_t len,
                                       struct journal_id *out_id,
                                       struct mu_error *err);

/* Write the part of a frame that is known when a record is queued: its marker and length.
 * The caller puts the payload at out + JOURNAL_FRAME_BYTES. journal_group_finish() adds
 * the rest. */
void journal_frame_begin(enum journal_frame_kind kind, uint32_t len, uint8_t *out);
/* Add numbers, group and checksums to the frames in data. The caller then writes data at
 * file offset `group` with a single write. The first frame gets the number first_seq.
 * Returns the number of frames. */
uint64_t journal_group_finish(uint8_t *data,
                              size_t len,
                              const struct journal_id *id,
                              uint64_t group,
                              uint64_t first_seq);

/* Reads a file whose bytes the caller feeds in order. Initialise it with
 * journal_scan_init(). */
struct journal_scan {
    struct journal_id id;
    uint64_t offset;   /* in the file, of the next byte to consume */
    uint64_t good_end; /* end of the last good frame; a torn tail is cut here */
    uint64_t last_seq;
    uint64_t group; /* of the last good frame */
    /* The frame at good_end is not valid. The scanner looks for a later frame that proves
     * damage. */
    bool is_damaged;
    bool is_blank;  /* all bytes after good_end are zero: reserved space, or none */
    bool is_sealed; /* the last good frame is a seal */
    size_t want;    /* bytes from `offset` on that the scanner needs next */
};
/* After this call, feed the bytes that follow the file's header. */
void journal_scan_init(struct journal_scan *s, const struct journal_id *id);
/* Feed the bytes of the file at s->offset. on_record gets the records in order, and
 * s->offset advances by the number of consumed bytes. If bytes are left, feed them again
 * together with more of the file, at least s->want bytes. is_end means that data reaches
 * the end of the file. Then all bytes are consumed.
 * Errors: MU_E_CORRUPT (the bytes at s->good_end were durable once and are damaged). */
MU_NODISCARD int journal_scan_feed(struct journal_scan *s,
                                   const uint8_t *data,
                                   size_t len,
                                   bool is_end,
                                   mu_journal_record_cb on_record,
                                   void *arg,
                                   struct mu_error *err);
/* The bytes after good_end that belong to an interrupted write. 0 if there is only
 * reserved space (zeros). */
uint64_t journal_scan_torn_bytes(const struct journal_scan *s);
/* Return the frame number for the first record that is written at good_end, after
 * torn_bytes were cut off there. */
uint64_t journal_scan_next_seq(const struct journal_scan *s, uint64_t torn_bytes);

#endif
