/* See exec.h. */
#include "cli/compose/exec.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/commands/exec.h"
#include "cli/compose/instances.h"
#include "cli/connection/addresses.h"
#include "cli/exit_status.h"
#include "cli/fields.h"

static void add_exec_parameter(struct mu_buf *query, const char *name, const char *value)
{
    if (value != NULL && value[0] != '\0') {
        mu_auto_free char *encoded = cli_encode(value);
        (void)mu_buf_printf(query, "&%s=%s", name, encoded);
    }
}

int verb_exec(struct verb *v)
{
    struct cli_session *s = v->s;
    json_auto_t *tasks = NULL;
    int status = verb_running_tasks(v, s->args.words.v[0], &tasks);
    if (status != CLI_DONE) {
        return status;
    }
    if (verb_has(v, CLI_DRY_RUN)) {
        return verb_say_undone(v, s->args.words.v[0], "run the command");
    }
    MU_AUTO_BUF(more, SIZE_MAX / 2);
    const char *text;
    add_exec_parameter(&more, "user", cli_value(&s->args, VERB_USER));
    add_exec_parameter(&more, "workdir", cli_value(&s->args, VERB_WORKDIR));
    add_exec_parameter(&more, "detach", verb_has(v, VERB_EXEC_DETACH) ? "true" : NULL);
    for (size_t i = 0; (text = verb_value_at(v, CLI_ENV, i)) != NULL; i++) {
        add_exec_parameter(&more, "env", verb_variable(v, text));
    }
    v->has_program_status = true;
    return cli_exec_in_task(s, cli_text(json_array_get(tasks, 0), "id"),
                            mu_buf_str(&more));
}
