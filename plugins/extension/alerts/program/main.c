/* `muster-alert KIND` writes one message and sends it with libcurl.
 *
 * It reads {"receiver", "message", "now", "failures", "limit_ms", "memory"} from standard
 * input, and prints a struct outcome. A failure never quotes the URL or the server's
 * answer, because both can hold a token. The master has checked the settings, and limits
 * the time. */
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "mail.h"
#include "web.h"

/* This releases the outcome. */
static int report(struct outcome *o)
{
    json_auto_t *answer =
        json_pack("{s:s*,s:s*,s:b,s:b,s:o*}", "failure", o->failure, "reason", o->reason,
                  "taken", o->is_taken, "refused", o->is_refused, "memory", o->memory);
    free(o->failure);
    free(o->reason);
    return json_dumpfd(answer, STDOUT_FILENO, 0) < 0 || !o->is_taken;
}

int main(int argc, char **argv)
{
    /* A late message of a dead leader must not follow those of the next leader. */
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    json_auto_t *order = argc == 2 ? json_loadf(stdin, 0, NULL) : NULL;
    struct outcome o = {0};
    if (order == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        o.failure = mu_xstrdup(order == NULL ? "only the master runs this program"
                                             : "libcurl does not start");
        return report(&o);
    }
    struct transfer t = {0};
    if (strcmp(argv[1], "mail") == 0) {
        mail_send(&t, order, &o);
    } else {
        web_send(&t, argv[1], order, &o);
    }
    int rc = report(&o);
    transfer_close(&t);
    curl_global_cleanup();
    return rc;
}
