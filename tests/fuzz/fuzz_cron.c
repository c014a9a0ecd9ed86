/* Fuzzes cron lines and the files of time zones. An input is a moment in 5 bytes, a line
 * that ends with a newline, and a TZif file. A due time must lie ahead, and must not
 * depend on the moment at which a leader asks for it. */
#include <assert.h>
#include <stdint.h>

#include "base/alloc.h"
#include "cron/zone.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = size > 5 ? memchr(data + 5, '\n', size - 5) : NULL;
    if (end == NULL) {
        return 0;
    }
    int64_t at_ms = 0;
    for (size_t i = 0; i < 5; i++) {
        at_ms = at_ms << 8 | data[i];
    }
    at_ms *= 8; /* up to the year 2248 */
    mu_auto_free char *text =
        mu_xstrndup((const char *)data + 5, (size_t)(end - data) - 5);
    struct cron_zone zone = {0}; /* it stays UTC if the file is refused */
    struct cron_line *line = NULL;
    int status = cron_zone_decode(end + 1, size - (size_t)(end + 1 - data), &zone, NULL);
    assert(status == 0 || status == MU_E_INVALID);
    assert(abs(cron_zone_offset_s(&zone, at_ms)) <= CRON_OFFSET_MAX_S);
    status = cron_parse(text, &line, NULL);
    assert(status == 0 || status == MU_E_INVALID);
    for (int turn = 0; status == 0 && turn < 3; turn++) {
        int64_t due_ms = cron_next(line, &zone, at_ms);
        if (due_ms == 0) {
            break;
        }
        assert(due_ms > at_ms);
        assert(cron_next(line, &zone, due_ms - 1) == due_ms);
        assert(cron_next(line, &zone, at_ms + (due_ms - at_ms) / 2) == due_ms);
        at_ms = due_ms;
    }
    cron_line_destroy(line);
    cron_zone_release(&zone);
    return 0;
}
