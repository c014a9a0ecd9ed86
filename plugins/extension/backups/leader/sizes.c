/* See sizes.h. */
#include "leader/sizes.h"

#include <inttypes.h>

#include "kit/alloc.h"

enum {
    SHRUNK_DIVISOR = 10,
    /* An emptied database grows again. It must not end the problem with its first rows.
     */
    RECOVERED_DIVISOR = 2,
    /* A volume with only a lock or a pid is empty now and then. */
    VOLUME_BYTES_MIN = 1024,
};

/* The size that a part has had in an earlier backup. */
struct peak {
    const char *volume; /* "": the whole backup */
    const char *backup;
    int64_t bytes;
};

static struct peak decode_peak(const json_t *o,
                               struct plug_number_key bytes_key,
                               struct plug_text_key id_key)
{
    return (struct peak){plug_get_text(o, PEAK.volume), plug_get_text(o, id_key),
                         plug_get_number(o, bytes_key)};
}

/* Add the part to `shrunk` if the upload has less than this fraction of the peak. */
static void
compare_with_peak(json_t *shrunk, const json_t *upload, struct peak p, int64_t divisor)
{
    const json_t *volumes = plug_get(upload, RESULT.volumes);
    bool is_whole = p.volume[0] == '\0';
    int64_t bytes =
        is_whole ? plug_get_number(upload, RESULT.bytes) : plug_number(volumes, p.volume);
    bool counts = p.bytes >= (is_whole ? 1 : VOLUME_BYTES_MIN);
    if (counts && bytes <= (p.bytes - 1) / divisor &&
        bk_find(shrunk, SHRUNK.volume, p.volume) == NULL) {
        json_array_append_new(shrunk,
                              json_pack("{s:s,s:I,s:I,s:s}", SHRUNK.volume.key, p.volume,
                                        SHRUNK.bytes.key, (json_int_t)bytes,
                                        SHRUNK.earlierBytes.key, (json_int_t)p.bytes,
                                        SHRUNK.backup.key, p.backup));
    }
}

static void accept_sizes(json_t *ledger, const json_t *upload)
{
    size_t i;
    const json_t *one;
    json_array_foreach (plug_get(upload, RESULT.snapshots), i, one) {
        const char *id = plug_get_text(one, BACKUP.id);
        if (strncmp(plug_get_text(upload, RESULT.snapshot), id, strlen(id)) == 0) {
            plug_set(ledger, LEDGER.accepted, plug_share(one, BACKUP.time));
            plug_set(ledger, LEDGER.shrunk, NULL);
        }
    }
}

void bk_sizes_judge(json_t *ledger, const json_t *upload, bool is_accepted)
{
    const json_t *saved = bk_find(plug_get(upload, RESULT.snapshots), BACKUP.id,
                                  plug_get_text(upload, RESULT.snapshot));
    plug_set(ledger, LEDGER.judged, json_integer(plug_get_number(saved, BACKUP.time)));
    if (is_accepted) {
        accept_sizes(ledger, upload);
        return;
    }
    json_auto_t *shrunk = json_array();
    const json_t *one, *peaks = plug_get(upload, RESULT.peaks);
    size_t i;
    json_array_foreach (plug_get(ledger, LEDGER.shrunk), i, one) {
        compare_with_peak(shrunk, upload,
                          decode_peak(one, SHRUNK.earlierBytes, SHRUNK.backup),
                          RECOVERED_DIVISOR);
    }
    json_array_foreach (peaks, i, one) {
        compare_with_peak(shrunk, upload, decode_peak(one, PEAK.bytes, PEAK.id),
                          SHRUNK_DIVISOR);
    }
    plug_set(ledger, LEDGER.shrunk,
             json_array_size(shrunk) > 0 ? json_incref(shrunk) : NULL);
}

bool bk_sizes_have_shrunk(const json_t *ledger)
{
    return json_array_size(plug_get(ledger, LEDGER.shrunk)) > 0;
}

enum bk_scope bk_sizes_scope(const json_t *ledger)
{
    const json_t *trial = plug_get(ledger, LEDGER.trial);
    enum bk_proof proof =
        plug_get_flag(trial, OUTCOME.ok) ? BK_TEST_PASSED : BK_TEST_FAILED;
    return bk_pruning_scope(trial != NULL ? proof : BK_UNTESTED,
                            bk_sizes_have_shrunk(ledger));
}

static char *format_size(int64_t bytes)
{
    static const char *const units[] = {"bytes", "kB", "MB", "GB", "TB"};
    size_t unit = 0;
    for (; bytes >= 10000 && unit + 1 < MU_COUNT_OF(units); unit++) {
        bytes /= 1000;
    }
    return mu_xasprintf("%" PRId64 " %s", bytes, units[unit]);
}

char *bk_sizes_problem(const json_t *ledger, const char *app)
{
    const json_t *part = json_array_get(plug_get(ledger, LEDGER.shrunk), 0);
    if (part == NULL) {
        return NULL;
    }
    const struct peak p = decode_peak(part, SHRUNK.earlierBytes, SHRUNK.backup);
    mu_auto_free char *before = format_size(p.bytes);
    mu_auto_free char *now = format_size(plug_get_number(part, SHRUNK.bytes));
    mu_auto_free char *where = mu_xasprintf(" in the volume '%s'", p.volume);
    return mu_xasprintf(
        "the backup of %s has shrunk from %s to %s%s, so no old backup is pruned. "
        "If data is lost, restore an earlier one, such as %s. If the size is "
        "right, run 'muster volume backup %s --accept-size'",
        app, before, now, p.volume[0] != '\0' ? where : "", p.backup, app);
}
