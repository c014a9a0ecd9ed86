/* For people.py: an outsider's way to sign in, which uses only the stable ABI. A real one
 * would ask LDAP or OpenID Connect before it calls start_session(). */
#include <string.h>

#include <muster/authenticator.h>
#include <muster/kind/extension.h>

static const struct mu_host *host;

static void on_session(void *x, int status, const char *text)
{
    host->http_reply(x, status == 0 ? 200 : 403, NULL, 0, text, strlen(text));
}

static void
on_request(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    const struct mu_people_calls *people =
        host->find_interface(host, MU_PEOPLE_INTERFACE, &arg);
    people->start_session(arg, req->params[0], on_session, x);
}

static int create(const struct mu_host *h,
                  const struct mu_flags *values,
                  void **out_instance,
                  struct mu_error *err)
{
    (void)values;
    (void)err;
    host = h;
    *out_instance = &host;
    return 0;
}

static void attach(void *instance, uint32_t roles, const struct mu_core *core)
{
    (void)instance;
    (void)roles;
    (void)core;
}

static int start(void *instance, struct mu_error *err)
{
    return host->http_route(host, "master", "POST", "/directory/{name}", on_request,
                            instance, err);
}

static void stop(void *instance, mu_cb stopped_cb, void *arg)
{
    (void)instance;
    (void)host->timer_start(host, 0, stopped_cb, arg);
}

static void destroy(void *instance)
{
    (void)instance;
}

static const struct mu_api_ops ops = {sizeof(ops), attach};

MU_PLUGIN_DEFINE(extension_directory) = {
    MU_PLUGIN_HEAD,
    .kind = MU_KIND_EXTENSION,
    .name = "directory",
    .version = "1.0.0",
    .summary = "starts a session for a user",
    .ops = &ops,
    .create = create,
    .start = start,
    .stop = stop,
    .destroy = destroy,
    .roles = MU_ROLE_MASTER,
};
