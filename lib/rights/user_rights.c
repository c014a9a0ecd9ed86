/* See user_rights.h. */
#include "rights/user_rights.h"

#include "containers/docker_options.h"
#include "kit/alloc.h"

static void on_rule_scheduler(void *arg, const void *row)
{
    struct plug_user_rule *r = arg;
    mu_text_set(&r->default_user, ((const struct mu_scheduler_row *)row)->user);
}

void plug_user_rule_init(struct plug_user_rule *r, const struct plug_viewer *v)
{
    *r = (struct plug_user_rule){.v = v};
    (void)v->core->query(v->core, MU_Q_SCHEDULER, NULL, on_rule_scheduler, r);
}

void plug_user_rule_release(struct plug_user_rule *r)
{
    free(r->default_user);
}

bool plug_user_rule_is_open(const struct plug_user_rule *r)
{
    return plug_may(r->v, MU_ACTION_RUN_TASKS, "root");
}

/* NULL: the definition leaves the choice to --mesos_user. */
static const char *written_user(const struct plug_program *p)
{
    return p->own->user == NULL && p->like != NULL ? p->like->user : p->own->user;
}

/* An empty `user` hides --mesos_user, and leaves the task with the agent's user. */
static const char *named_user(const struct plug_user_rule *r, const char *written)
{
    const char *user = written != NULL ? written : r->default_user;
    return user != NULL && user[0] != '\0' ? user : "root";
}

static int refuse_user(const struct plug_program *p, const char *user, struct mu_buf *out)
{
    if (out != NULL) {
        const char *kind = p->job_id != NULL     ? "job"
                           : p->own->pod != NULL ? "pod"
                                                 : "app";
        (void)mu_buf_printf(out,
                            "You may not run tasks as the user '%.200s'. The %s '%s' ",
                            user, kind, p->job_id != NULL ? p->job_id : p->own->id);
    }
    return 403;
}

static const char *user_member(const struct plug_program *p)
{
    return p->job_id != NULL ? "run.user" : "user";
}

static int check_named_user(const struct plug_user_rule *r,
                            const struct plug_program *p,
                            const char *written,
                            struct mu_buf *out)
{
    const char *user = named_user(r, written);
    if (plug_may(r->v, MU_ACTION_RUN_TASKS, user)) {
        return 0;
    }
    int status = refuse_user(p, user, out);
    if (out != NULL) {
        (void)mu_buf_printf(out, "would run as that user (its field '%s').",
                            user_member(p));
    }
    return status;
}

/* ---- Docker ---- */

struct docker_settings {
    bool is_docker, is_privileged;
    struct mu_pairs parameters; /* borrowed */
};

/* Of the parameters that count here, a job takes only `user` from its app, and only in
 * this spelling (plugins/framework/jobs/like.c). */
static struct docker_settings docker_settings_of(const struct plug_program *p)
{
    const struct mu_app *from =
        p->own->image == NULL && p->like != NULL ? p->like : p->own;
    struct docker_settings d = {.is_docker = from->has_container && from->pod == NULL &&
                                             from->container_type == MU_CONTAINER_DOCKER};
    if (from == p->own) {
        d.is_privileged = from->privileged;
        d.parameters = from->parameters;
    }
    for (size_t i = 0; from != p->own && i < from->parameters.count; i++) {
        if (strcmp(from->parameters.v[i].key, "user") == 0) {
            d.parameters = (struct mu_pairs){.v = &from->parameters.v[i], .count = 1};
        }
    }
    return d;
}

static void explain_docker_user(const struct plug_user_rule *r,
                                const struct plug_program *p,
                                const struct docker_settings *d,
                                struct mu_buf *out)
{
    const char *named = named_user(r, written_user(p));
    const char *given = plug_option_user(&d->parameters);
    if (p->like != NULL) {
        (void)mu_buf_printf(out, "is like the app '%s', and ", p->like->id);
    }
    if (given != NULL) {
        (void)mu_buf_printf(
            out,
            "has the Docker parameter 'user' with the value '%.100s'. A name there "
            "counts "
            "as root, because the image defines it. Write numbers that you may use, or "
            "remove the parameter and set '%s'",
            given, user_member(p));
    } else if (mu_parse_user_has_ids(named)) {
        (void)mu_buf_printf(out, "would run as that user. Set '%s' to another one",
                            user_member(p));
    } else {
        (void)mu_buf_printf(out,
                            "would run as the user of its Docker image, which counts as "
                            "root. Docker containers ignore a plain name, so set '%s'",
                            user_member(p));
    }
    if (given != NULL || !mu_parse_user_has_ids(named)) {
        bool fits = !mu_parse_user_is_root(named) && !mu_parse_user_has_ids(named) &&
                    plug_may(r->v, MU_ACTION_RUN_TASKS, named);
        (void)mu_buf_printf(out, " to \"%.100s:\", with the colon",
                            fits ? named : "NAME");
    }
    (void)mu_buf_puts(out, ".");
}

static int check_docker_user(const struct plug_user_rule *r,
                             const struct plug_program *p,
                             const struct docker_settings *d,
                             struct mu_buf *out)
{
    /* Root can become every other user. */
    if (plug_user_rule_is_open(r)) {
        return 0;
    }
    mu_auto_free char *with_colon =
        p->like != NULL && p->own->image == NULL &&
                plug_job_gets_colon(p->own->user, p->like->user)
            ? plug_format("%s:", p->own->user)
            : NULL;
    const char *user = plug_docker_user(
        &d->parameters, with_colon != NULL ? with_colon : named_user(r, written_user(p)));
    int status = 0;
    if (!plug_may(r->v, MU_ACTION_RUN_TASKS, user)) {
        status = refuse_user(p, user, out);
        if (out != NULL) {
            explain_docker_user(r, p, d, out);
        }
        return status;
    }
    const char *option = plug_docker_root_option(&d->parameters, d->is_privileged);
    if (option != NULL) {
        status = refuse_user(p, "root", out);
        if (out != NULL) {
            (void)mu_buf_printf(
                out,
                "has Docker's '%.40s', which gives more than the permissions of its "
                "user, and so counts as root. Leave it out.",
                option);
        }
    }
    return status;
}

bool plug_user_binds_jobs(const struct mu_app *app)
{
    const struct docker_settings d =
        docker_settings_of(&(struct plug_program){&(struct mu_app){0}, app, ""});
    const char *given = plug_option_user(&d.parameters);
    return !d.is_docker || (given != NULL ? given == plug_option_user(&app->parameters)
                                          : plug_user_has_colon(app->user));
}

/* ---- both users ---- */

int plug_user_refusal(const struct plug_user_rule *r,
                      const struct plug_program *p,
                      bool is_stored,
                      struct mu_buf *out)
{
    const struct docker_settings d = docker_settings_of(p);
    const char *written = written_user(p);
    int status = d.is_docker ? check_docker_user(r, p, &d, is_stored ? NULL : out) : 0;
    if (status != 0 && !is_stored) {
        return status;
    }
    /* Beside the parameter, the default user has nothing to do but to fetch. */
    if (d.is_docker && status == 0 && written == NULL &&
        plug_option_user(&d.parameters) != NULL && p->own->fetch.count == 0 &&
        (p->like == NULL || p->like->fetch.count == 0)) {
        return 0;
    }
    const struct mu_pod *pod = p->own->pod;
    status = pod == NULL ? check_named_user(r, p, written, out) : 0;
    for (size_t i = 0; pod != NULL && i < pod->container_count && status == 0; i++) {
        const char *own = pod->containers[i].command.user;
        status = check_named_user(r, p, own != NULL ? own : written, out);
    }
    return status;
}

bool plug_user_needs_exemption(const struct plug_user_rule *r,
                               const struct plug_program *p)
{
    /* A job without a user gets the app's, so the right to that app is what counts. */
    const struct plug_program app = {.own = p->like};
    bool inherits = p->like != NULL && p->own->user == NULL;
    return plug_user_refusal(r, p, false, NULL) != 0 &&
           plug_user_refusal(r, inherits ? &app : p, true, NULL) == 0;
}
