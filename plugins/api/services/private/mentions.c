/* See mentions.h. */
#include "mentions.h"

#include <ctype.h>

#include "../doors.h"
#include "apps/app_secrets.h"
#include "apps/secret_names.h"
#include "apps/secret_values.h"
#include "base/base64.h"
#include "services/reach.h"

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

enum { CONTENT_MAX = 16 * 1024 * 1024 };

/* The name server takes '_' for '-', and ignores case. */
static void unify_name(char *name)
{
    for (char *at = name; *at != '\0'; at++) {
        *at = (char)(*at == '_' ? '-' : tolower((unsigned char)*at));
    }
}

static void add_name(struct prl_mentions *m, const char *name, const char *end, char *id)
{
    mu_auto_free char *whole = plug_format("%s%s", name, end);
    unify_name(whole);
    (void)mu_map_put(&m->names, whole, id);
}

void prl_mentions_add(struct prl_mentions *m, const struct svc_service *s)
{
    mu_auto_free char *group_id = plug_copy(s->id, svc_group_len(s->id));
    mu_auto_free char *group = svl_dotted_name(group_id);
    mu_auto_free char *name = svl_dotted_name(s->id);
    for (size_t i = 0; i < s->aliases.count; i++) {
        mu_auto_free char *alias = plug_format("%s.%s", s->aliases.v[i], group);
        add_name(m, alias, "", s->id);
        add_name(m, alias, "." SVC_DOMAIN, s->id);
    }
    /* The search list of a container ends with the domain. */
    add_name(m, name, "", s->id);
    add_name(m, name, "." SVC_DOMAIN, s->id);
    /* Mesos-DNS has the name with dots, and with hyphens in their place. */
    const char *framework = m->catalog->scheduler_name;
    mu_auto_free char *end = plug_format(".%s.mesos", framework != NULL ? framework : "");
    add_name(m, name, end, s->id);
    for (char *at = name; (at = strchr(at, '.')) != NULL;) {
        *at = '-';
    }
    add_name(m, name, end, s->id);
}

/* The name may have a prefix, such as "tasks." or "0.". */
static void search_word(const struct prl_mentions *m, const char *text, size_t len)
{
    mu_auto_free char *word = plug_copy(text, len - (text[len - 1] == '.'));
    unify_name(word);
    for (const char *at = word; at != NULL; at = strchr(at, '.')) {
        at += strspn(at, ".-"); /* as in ${HOST:-db.shop.muster} */
        const char *id = mu_map_get(&m->names, at);
        if (id != NULL) {
            m->found(m->arg, id);
            return;
        }
    }
}

static void search_text(const struct prl_mentions *m, const char *text)
{
    enum { WORD_MAX = 300 }; /* no DNS name is longer */
    while (text != NULL && *(text += strcspn(text, NAME_LETTERS)) != '\0') {
        size_t len = strspn(text, NAME_LETTERS);
        if (len <= WORD_MAX) {
            search_word(m, text, len);
        }
        text += len;
    }
}

static void search_list(const struct prl_mentions *m, const struct mu_strings *list)
{
    for (size_t i = 0; i < list->count; i++) {
        search_text(m, list->v[i]);
    }
}

static void search_values(const struct prl_mentions *m, const struct mu_pairs *pairs)
{
    for (size_t i = 0; i < pairs->count; i++) {
        search_text(m, pairs->v[i].value);
    }
}

static void search_files(const struct prl_mentions *m, const struct mu_files *files)
{
    for (size_t i = 0; i < files->count; i++) {
        const struct mu_task_file *f = &files->v[i];
        MU_AUTO_BUF(content, CONTENT_MAX);
        if (f->kind == MU_FILE_TEXT) {
            search_text(m, f->source);
        } else if (f->kind == MU_FILE_BASE64 &&
                   base64_decode(f->source, strlen(f->source), BASE64_PADDED, &content) ==
                       0) {
            search_text(m, mu_buf_str(&content));
        }
    }
}

/* A database's URL is usually a secret. Only the service's id leaves this module. */
static void search_secrets(const struct prl_mentions *m, const struct mu_app *def)
{
    struct mu_strings sources = {0};
    plug_app_secrets(def, PLUG_SECRETS_USED, &sources);
    for (size_t i = 0; i < sources.count; i++) {
        struct plug_secret_name name;
        struct mu_error err;
        MU_AUTO_BUF(value, CONTENT_MAX);
        if (plug_secret_name(sources.v[i], &name) &&
            plug_secret_open(m->catalog->host, m->catalog->core, name.s, &value, &err) ==
                0) {
            search_text(m, mu_buf_str(&value));
        }
    }
    mu_strings_release(&sources);
}

void prl_mentions_search(const struct prl_mentions *m, const struct mu_app *def)
{
    search_text(m, def->cmd);
    search_list(m, &def->args);
    search_values(m, &def->env);
    search_values(m, &def->labels);
    search_values(m, &def->parameters);
    search_files(m, &def->files);
    search_secrets(m, def);
    for (size_t i = 0; def->pod != NULL && i < def->pod->container_count; i++) {
        const struct mu_command *command = &def->pod->containers[i].command;
        search_text(m, command->value);
        search_list(m, &command->args);
        search_values(m, &command->env);
    }
}

void prl_mentions_release(struct prl_mentions *m)
{
    mu_map_release(&m->names);
}
