/* See password.h. */
#include "cli/people/password.h"

#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "cli/commands/secrets.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/session.h"
#include "cli/user_files.h"

enum { PASSWORDS_MAX = 4096 };

static int
ask_passwords(struct cli_session *s, struct termios *terminal, json_t **out_body)
{
    MU_AUTO_BUF(old, PASSWORDS_MAX);
    MU_AUTO_BUF(first, PASSWORDS_MAX);
    MU_AUTO_BUF(second, PASSWORDS_MAX);
    int status = cli_secret_ask(s, "The old password (not shown): ", terminal, &old);
    status = status != CLI_DONE
                 ? status
                 : cli_secret_ask(s, "The new password: ", terminal, &first);
    status = status != CLI_DONE
                 ? status
                 : cli_secret_ask(s, "The new one again: ", terminal, &second);
    if (status == CLI_DONE && strcmp(mu_buf_str(&first), mu_buf_str(&second)) != 0) {
        cli_error(s, "The new passwords differ. Nothing is changed.");
        return CLI_USAGE;
    }
    *out_body =
        json_pack("{s:s, s:s}", "old", mu_buf_str(&old), "password", mu_buf_str(&first));
    return status;
}

/* NULL: the input does not have two lines. */
static json_t *read_passwords(void)
{
    MU_AUTO_BUF(lines, PASSWORDS_MAX);
    if (cli_read_input("-", &lines) < 0) {
        return NULL;
    }
    const char *old = mu_buf_str(&lines), *next = strchr(old, '\n');
    if (next == NULL) {
        return NULL;
    }
    size_t len = strcspn(++next, "\r\n");
    bool is_last = next[len + strspn(next + len, "\r\n")] == '\0';
    return is_last ? json_pack("{s:s%, s:s%}", "old", old, strcspn(old, "\r\n"),
                               "password", next, len)
                   : NULL;
}

int cli_user_password(struct cli_session *s)
{
    struct termios terminal;
    bool has_terminal = tcgetattr(STDIN_FILENO, &terminal) == 0;
    json_auto_t *body = has_terminal ? NULL : read_passwords();
    int status = has_terminal ? ask_passwords(s, &terminal, &body) : CLI_DONE;
    if (status != CLI_DONE) {
        return status;
    }
    if (body == NULL) {
        cli_error(s, "Give the old and the new password, as two lines of UTF-8.");
        return CLI_USAGE;
    }
    json_auto_t *answer = cli_ask_plugin(s, "POST", "/muster/people/password", body,
                                         "This master has no users. An admin can "
                                         "run 'muster user set NAME --reset'.",
                                         &status);
    if (answer != NULL) {
        cli_say(s, "The password is changed, and all your sessions are signed out. Sign "
                   "in again with 'muster login'.");
    }
    return status;
}
