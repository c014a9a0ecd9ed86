/* Fuzzes the replay of a journal (core/journal/journal_format.h).
 *
 * The first byte chooses the mode, and the second byte sets the size of the pieces for
 * the second replay. If the first byte is even, the remaining bytes are the frames of a
 * file. If it is odd, they say which records to write, and then how to damage the file:
 * flip bits, cut the end off, write zeros, or copy old bytes to the front. The replay
 * must then give the first records that were written, or all of them, and nothing else.
 *
 * Each replay runs twice, the second time with the bytes in pieces. Both must give the
 * same.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "journal/journal_format.h"

#define IMAGE_MAX 8192
#define RECORDS_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The records of a replay. sums[i] is a checksum over the first i + 1 records. */
struct replayed {
    size_t count;
    uint32_t sums[RECORDS_MAX * 8];
};

struct image {
    uint8_t data[IMAGE_MAX];
    size_t len;
    struct replayed written;
};

static const struct journal_id id = {{42}};

static void on_record(void *arg, const void *data, size_t len)
{
    struct replayed *r = arg;
    uint32_t before = r->count > 0 ? r->sums[r->count - 1] : 0;
    MU_ASSERT(r->count < MU_COUNT_OF(r->sums));
    uint32_t sum = mu_crc32c(before, &len, sizeof(len));
    r->sums[r->count++] = mu_crc32c(sum, data, len);
}

static int replay(const uint8_t *data, size_t len, size_t step, struct replayed *r)
{
    struct journal_scan s;
    struct mu_error err;
    journal_scan_init(&s, &id);
    size_t end = 0;
    do {
        end = len - end > step ? end + step : len;
        size_t from = (size_t)(s.offset - JOURNAL_HEADER_BYTES);
        int rc = journal_scan_feed(&s, data + from, end - from, end == len, on_record, r,
                                   &err);
        if (rc < 0) {
            MU_ASSERT(rc == MU_E_CORRUPT);
            return rc;
        }
    } while (end < len);
    MU_ASSERT(s.offset == JOURNAL_HEADER_BYTES + len && s.good_end <= s.offset);
    return 0;
}

static void check_both_ways(const uint8_t *data,
                            size_t len,
                            size_t step,
                            const struct replayed *written)
{
    struct replayed whole = {0};
    struct replayed pieces = {0};
    int rc = replay(data, len, SIZE_MAX, &whole);
    MU_ASSERT(rc == replay(data, len, step, &pieces));
    MU_ASSERT(whole.count == pieces.count);
    MU_ASSERT(memcmp(whole.sums, pieces.sums, sizeof(whole.sums)) == 0);
    if (written != NULL) {
        MU_ASSERT(whole.count <= written->count);
        MU_ASSERT(
            memcmp(whole.sums, written->sums, whole.count * sizeof(whole.sums[0])) == 0);
    }
}

/* Write a file. Each byte of the plan is a record: the low six bits are its length, and
 * the top bit says that its group ends. */
static void build(struct image *m, const uint8_t *plan, size_t count)
{
    size_t start = 0;
    uint64_t seq = 1;
    for (size_t i = 0; i < count; i++) {
        size_t len = plan[i] & 0x3f;
        journal_frame_begin(JOURNAL_RECORD, (uint32_t)len, m->data + m->len);
        memset(m->data + m->len + JOURNAL_FRAME_BYTES, plan[i], len);
        on_record(&m->written, m->data + m->len + JOURNAL_FRAME_BYTES, len);
        m->len += JOURNAL_FRAME_BYTES + len;
        if ((plan[i] & 0x80) != 0 || i + 1 == count) {
            seq += journal_group_finish(m->data + start, m->len - start, &id,
                                        JOURNAL_HEADER_BYTES + start, seq);
            start = m->len;
        }
    }
}

/* Damage the file. Every four bytes of the plan are one change. */
static void damage(struct image *m, const uint8_t *plan, size_t count)
{
    for (size_t i = 0; i + 4 <= count && m->len > 0; i += 4) {
        size_t at = ((size_t)plan[i] << 8 | plan[i + 1]) % m->len;
        size_t len = plan[i + 3] < m->len - at ? plan[i + 3] : m->len - at;
        switch (plan[i + 2] % 4) {
        case 0:
            m->data[at] ^= (uint8_t)(1u << (plan[i + 3] % 8));
            break;
        case 1:
            m->len = at;
            break;
        case 2:
            memset(m->data + at, 0, len);
            break;
        default: /* copy bytes to the front */
            memmove(m->data, m->data + at, len);
            break;
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 4 || size > IMAGE_MAX) {
        return 0;
    }
    size_t step = (size_t)data[1] + 1;
    if (data[0] % 2 == 0) {
        check_both_ways(data + 2, size - 2, step, NULL);
        return 0;
    }
    size_t records = data[2] % RECORDS_MAX;
    records = records < size - 3 ? records : size - 3;
    struct image *m = MU_NEW(struct image);
    build(m, data + 3, records);
    damage(m, data + 3 + records, size - 3 - records);
    check_both_ways(m->data, m->len, step, &m->written);
    free(m);
    return 0;
}
