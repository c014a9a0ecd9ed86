/* See words.h. */
#include "words.h"

#include <string.h>

#include <muster/findings.h>

#include "kit/alloc.h"

static const char *label_of(const json_t *alert)
{
    const char *state = plug_text(alert, "state");
    return strcmp(state, "resolved") == 0 ? "Resolved"
           : strcmp(state, "test") == 0   ? "Test"
                                          : "Problem";
}

static void put_time(struct mu_buf *out, const char *before, const char *iso)
{
    if (strlen(iso) > 19) {
        (void)mu_buf_printf(out, "%s %.10s %.8s UTC", before, iso, iso + 11);
    }
}

static void put_alert(struct mu_buf *out, const json_t *alert)
{
    int apps = (int)plug_number(alert, "affected_apps");
    (void)mu_buf_printf(out, "%s: %s\n", label_of(alert), plug_text(alert, "text"));
    if (apps > 0) {
        (void)mu_buf_printf(out, "Affected apps: %d\n", apps);
    }
    put_time(out, "Since:", plug_text(alert, "since"));
    put_time(out, ", until", plug_text(alert, "until"));
    (void)mu_buf_printf(out, "\nMore: %s\n\n", plug_text(alert, "command"));
}

static bool is_open_outage(const json_t *alerts, size_t index)
{
    const json_t *alert = json_array_get(alerts, index);
    const char *key = plug_text(alert, "key");
    bool is_open = strncmp(key, MU_KEY_OUTAGE, strlen(MU_KEY_OUTAGE)) == 0 &&
                   strcmp(plug_text(alert, "state"), "firing") == 0;
    for (size_t i = index + 1; is_open && i < json_array_size(alerts); i++) {
        is_open = strcmp(plug_text(json_array_get(alerts, i), "key"), key) != 0;
    }
    return is_open;
}

/* Append the open outages before the index `end`, as far as they fit. Returns how many.
 */
static size_t
put_outages(struct mu_buf *out, const json_t *alerts, size_t end, size_t max)
{
    size_t count = 0;
    for (size_t i = 0; i < end; i++) {
        MU_AUTO_BUF(one, BODY_MAX);
        put_alert(&one, json_array_get(alerts, i));
        if (out->len + one.len <= max && is_open_outage(alerts, i)) {
            (void)mu_buf_puts(out, mu_buf_str(&one));
            count++;
        }
    }
    return count;
}

/* A long text loses its beginning, so that it never shows a problem without its end. But
 * it keeps room for the outages that go on. */
void write_text(struct mu_buf *out, const json_t *message, size_t max)
{
    const json_t *alerts = json_object_get(message, "alerts");
    size_t first = json_array_size(alerts);
    (void)put_outages(out, alerts, first, max);
    for (; first > 0; first--) {
        put_alert(out, json_array_get(alerts, first - 1));
        if (out->len > max) {
            break;
        }
    }
    mu_buf_clear(out);
    size_t kept = put_outages(out, alerts, first, max);
    for (size_t i = first; i < json_array_size(alerts); i++) {
        put_alert(out, json_array_get(alerts, i));
    }
    size_t missing = first - kept + (size_t)plug_number(message, "dropped");
    if (missing > 0) {
        (void)mu_buf_printf(
            out, "Earlier alerts that are left out: %zu\nMore: muster history\n",
            missing);
    }
}

/* The title goes into headers. Mail and ntfy would decode a word that begins with "=?".
 */
void write_title(struct mu_buf *out, const json_t *message)
{
    const json_t *alerts = json_object_get(message, "alerts");
    const json_t *shown = json_array_get(alerts, 0), *one;
    size_t i, count = json_array_size(alerts);
    json_array_foreach (alerts, i, one) { /* prefer a problem that has not ended */
        if (json_object_get(shown, "until") != NULL ||
            strcmp(plug_text(one, "key"), plug_text(shown, "key")) == 0) {
            shown = one;
        }
    }
    const char *text = count > 0 ? plug_text(shown, "text") : "too many alerts";
    (void)mu_buf_printf(out, "[%s] %s: %.100s%s", plug_text(message, "cluster"),
                        label_of(shown), text, strlen(text) > 100 ? "..." : "");
    if (count > 1) {
        (void)mu_buf_printf(out, " (and %zu more)", count - 1);
    }
    for (char *c = out->data; *c != '\0'; c++) {
        if (*c < ' ' || *c > '~' || (c[0] == '=' && c[1] == '?')) {
            *c = '_';
        }
    }
}
