/* See evidence.h. */
#include "services/traffic/evidence.h"

#include "kit/alloc.h"

enum { GROUPED_MAX = 28 };

/* Returns "1,230", which lies in `room`. */
static const char *grouped(uint64_t n, char room[GROUPED_MAX])
{
    char *at = room + GROUPED_MAX;
    *--at = '\0';
    for (unsigned digits = 0; digits == 0 || n > 0; digits++, n /= 10) {
        if (digits > 0 && digits % 3 == 0) {
            *--at = ',';
        }
        *--at = (char)('0' + n % 10);
    }
    return at;
}

char *plug_evidence_text(const struct mu_app *app, const struct mu_evidence *e)
{
    char n[4][GROUPED_MAX];
    const char *verdict = e->verdict == MU_VERDICT_WORSE
                              ? "The new instances perform worse than the old ones"
                          : e->verdict == MU_VERDICT_NO_WORSE
                              ? "The new instances perform no worse than the old ones"
                              : "There was too little traffic to compare the versions";
    if (e->new_requests == 0 && e->old_requests == 0) {
        return plug_format("%s (no proxy has counted an HTTP request).", verdict);
    }
    mu_auto_free char *slow = plug_format(
        "; slower than %s ms: %s new, %s old", grouped(app->traffic_slow_ms, n[0]),
        grouped(e->new_slow, n[1]), grouped(e->old_slow, n[2]));
    return plug_format("%s (new: %s of %s requests failed; old: %s of %s%s).", verdict,
                       grouped(e->new_bad, n[0]), grouped(e->new_requests, n[1]),
                       grouped(e->old_bad, n[2]), grouped(e->old_requests, n[3]),
                       app->traffic_slow_ms > 0 ? slow : "");
}

char *plug_outage_text(const struct mu_evidence *e,
                       const char *front_id,
                       const char *changed_id)
{
    char n[4][GROUPED_MAX];
    mu_auto_free char *what =
        front_id != NULL
            ? plug_format(
                  "%s has failed nearly all requests since the new instances started",
                  front_id)
            : plug_strdup("The new instances have failed nearly all requests");
    mu_auto_free char *other =
        changed_id != NULL
            ? plug_format(" The release also changes %s, which may be the cause.",
                          changed_id)
            : plug_strdup("");
    return plug_format("%s (new: %s of %s requests failed; old: %s of %s).%s To accept "
                       "such a version, set release.traffic.action to warn in x-muster.",
                       what, grouped(e->new_bad, n[0]), grouped(e->new_requests, n[1]),
                       grouped(e->old_bad, n[2]), grouped(e->old_requests, n[3]), other);
}

enum plug_baseline plug_baseline_of(const struct mu_evidence *e)
{
    if (e->old_bad >= PLUG_BASELINE_FAILURES) {
        return PLUG_BASELINE_DOUBTFUL;
    }
    return e->old_requests >= PLUG_BASELINE_REQUESTS ? PLUG_BASELINE_GOOD
                                                     : PLUG_BASELINE_UNKNOWN;
}
