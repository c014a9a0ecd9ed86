/* See completion.h. */
#include "cli/completion.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "apps/project_secrets.h"
#include "base/alloc.h"
#include "base/parse.h"
#include "cli/command_table.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/connect.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

#define URL_MAX ((size_t)64 * 1024)

/* `muster completion words` prints ":files" if the word is a file name. The script then
 * leaves COMPREPLY empty and sets the option `default`, so that Bash completes file names
 * itself. A value must follow a candidate such as "--node=", so Bash must not add a blank
 * there (nospace). All scripts drop error messages, because these would appear in the
 * line that the user types. */
static const char bash_script[] =
    "# Completes muster in bash. `muster completion bash` prints this.\n"
    "_muster() {\n"
    "    local word _\n"
    "    COMPREPLY=()\n"
    "    while IFS=$'\\t' read -r word _; do\n"
    "        if [ \"$word\" = :files ]; then\n"
    "            compopt -o default\n"
    "            return\n"
    "        fi\n"
    "        case $word in *=) compopt -o nospace ;; esac\n"
    "        COMPREPLY+=(\"$word\")\n"
    "    done < <(\"${COMP_WORDS[0]}\" completion words \"$COMP_CWORD\" "
    "\"${COMP_WORDS[@]}\" "
    "2>/dev/null)\n"
    "}\n"
    "complete -F _muster muster\n";

/* Zsh counts words from 1, and `completion words` from 0. _describe expects
 * "word:description", so a colon in the word needs a backslash. */
static const char zsh_script[] =
    "#compdef muster\n"
    "# Completes muster in zsh. `muster completion zsh` prints this.\n"
    "_muster() {\n"
    "    local line\n"
    "    local -a lines plain\n"
    "    lines=(\"${(@f)$(\"${words[1]}\" completion words $((CURRENT - 1)) "
    "\"${words[@]}\" "
    "2>/dev/null)}\")\n"
    "    if [[ $lines[1] == :files ]]; then\n"
    "        _files\n"
    "        return\n"
    "    fi\n"
    "    for line in $lines; do\n"
    "        [[ -n $line ]] && "
    "plain+=(\"${${line%%$'\\t'*}//:/\\\\:}:${line#*$'\\t'}\")\n"
    "    done\n"
    "    _describe muster plain\n"
    "}\n"
    "if [ \"$funcstack[1]\" = _muster ]; then _muster \"$@\"; else compdef _muster "
    "muster; "
    "fi\n";

static const char fish_script[] =
    "# Completes muster in fish. `muster completion fish` prints this.\n"
    "function __muster_complete\n"
    "    set -l words (commandline -opc) (commandline -ct)\n"
    "    set -l lines ($words[1] completion words (math (count $words) - 1) $words "
    "2>/dev/null)\n"
    "    if test \"$lines[1]\" = :files\n"
    "        __fish_complete_path (commandline -ct)\n"
    "    else\n"
    "        printf '%s\\n' $lines\n"
    "    end\n"
    "end\n"
    "complete -c muster -f -a '(__muster_complete)'\n";

const char *cli_completion_script(const char *shell)
{
    return strcmp(shell, "bash") == 0   ? bash_script
           : strcmp(shell, "zsh") == 0  ? zsh_script
           : strcmp(shell, "fish") == 0 ? fish_script
                                        : NULL;
}

/* ---- candidates ---- */

void cli_completion_add(const struct cli_completion *c,
                        const char *text,
                        const char *about)
{
    const char *start = c->word + c->prefix_len;
    if (strncmp(text, start, strlen(start)) != 0) {
        return;
    }
    /* Zsh and fish replace the whole word. So a candidate repeats the "--node=" in front
     * of its value. */
    mu_auto_free char *line = mu_xasprintf("%.*s%s%s%s\n", (int)c->prefix_len, c->word,
                                           text, about[0] == '\0' ? "" : "\t", about);
    size_t len = strlen(line);
    /* The name of a group is proposed once for each of its commands. These duplicates are
     * adjacent, so compare only with the previous line. */
    if (c->out->len < len || strcmp(c->out->data + c->out->len - len, line) != 0) {
        (void)mu_buf_append(c->out, line, len);
    }
}

/* The commands that run masters and agents. They are not in the table, because their
 * flags come from the plugins. */
static const char *const roles[][2] = {
    {"local", "start a cluster on this machine"},
    {"master", "start a master"},
    {"agent", "start an agent"},
    {"scheduler", "start an app scheduler for other masters"},
    {"log", "check the log of a stopped master"},
};

/* The word `agent` is both a role and the group of the command `muster agent join`. */
static bool is_role(const char *word)
{
    for (size_t i = 0; i < MU_COUNT_OF(roles); i++) {
        if (strcmp(roles[i][0], word) == 0) {
            return true;
        }
    }
    return false;
}

static void propose_first_words(const struct cli_completion *c)
{
    for (const struct cli_command *row = cli_command_first(); row != NULL;
         row = cli_command_next(row)) {
        size_t len = strcspn(row->name, " ");
        mu_auto_free char *word = mu_xstrndup(row->name, len);
        if (!is_role(word)) {
            cli_completion_add(c, word, row->name[len] == '\0' ? row->summary : "");
        }
    }
    cli_completion_add(c, "host", "the same as node");
    for (size_t i = 0; i < MU_COUNT_OF(roles); i++) {
        cli_completion_add(c, roles[i][0], roles[i][1]);
    }
}

static void propose_group(const struct cli_completion *c, const char *group)
{
    size_t len = strlen(group);
    for (const struct cli_command *row = cli_command_first(); row != NULL;
         row = cli_command_next(row)) {
        if (strncmp(row->name, group, len) == 0 && row->name[len] == ' ') {
            cli_completion_add(c, row->name + len + 1, row->summary);
        }
    }
}

/* Only the first sentence of the help fits behind an option. */
static void propose_options(const struct cli_completion *c,
                            const struct cli_command *command)
{
    for (enum cli_option o = 0; o < CLI_OPTION_COUNT; o++) {
        if (cli_takes(command, o)) {
            const struct cli_option_row *row = cli_option_row(o);
            mu_auto_free char *name =
                mu_xasprintf("--%s%s", row->name, row->value != NULL ? "=" : "");
            mu_auto_free char *about = mu_xstrndup(row->help, strcspn(row->help, "."));
            cli_completion_add(c, name, about);
        }
    }
}

/* Propose the fixed values of a kind. If the kind has no fixed values, return it, so that
 * the caller can find its values. */
static enum cli_kind propose_kind(const struct cli_completion *c, enum cli_kind kind)
{
    static const struct {
        enum cli_kind kind;
        /* At most 8 words, and a NULL that ends the list. */
        const char *words[9];
    } fixed[] = {
        {CLI_STREAM, {"stdout", "stderr"}},
        {CLI_KEY_VERB, {"create", "export", "import", "rotate"}},
        {CLI_SHELL, {"bash", "zsh", "fish"}},
        {CLI_MEMBER,
         {"cmd=", "cpus=", "mem=", "disk=", "image=", "instances=", "user=",
          "upgradeStrategy.minimumHealthCapacity="}},
    };
    for (size_t i = 0; i < MU_COUNT_OF(fixed); i++) {
        if (fixed[i].kind == kind) {
            for (size_t k = 0; fixed[i].words[k] != NULL; k++) {
                cli_completion_add(c, fixed[i].words[k], "");
            }
            return CLI_NOTHING;
        }
    }
    if (kind == CLI_COMMAND) {
        propose_first_words(c);
        return CLI_NOTHING;
    }
    return kind;
}

/* The option that the word names, as in "--node" or "-n", or CLI_OPTION_COUNT. */
static enum cli_option find_option(const struct cli_command *command, const char *word)
{
    enum cli_option o = 0;
    for (; o < CLI_OPTION_COUNT; o++) {
        const struct cli_option_row *row = cli_option_row(o);
        bool is_long = strncmp(word, "--", 2) == 0 && strcmp(word + 2, row->name) == 0;
        bool is_letter = word[0] == '-' && word[1] == row->letter && row->letter != 0 &&
                         word[2] == '\0';
        if (cli_takes(command, o) && (is_long || is_letter)) {
            break;
        }
    }
    return o == CLI_OPTION_COUNT && strcmp(word, "--host") == 0
               ? find_option(command, "--node")
               : o;
}

static bool takes_value(const struct cli_command *command, const char *word)
{
    enum cli_option o = find_option(command, word);
    return o < CLI_OPTION_COUNT && cli_option_row(o)->value != NULL;
}

/* Complete the value of an option. The option is the previous word `before`, or the
 * beginning of the current word, as in "--node=ho". Returns false if the word is not the
 * value of an option. */
static bool complete_value(const struct cli_command *command,
                           const char *before,
                           struct cli_completion *c,
                           enum cli_kind *out_kind)
{
    const char *equals = strncmp(c->word, "--", 2) == 0 ? strchr(c->word, '=') : NULL;
    mu_auto_free char *name =
        equals == NULL ? NULL : mu_xstrndup(c->word, (size_t)(equals - c->word));
    const char *option = equals == NULL ? before : name;
    if (!takes_value(command, option)) {
        return false;
    }
    c->prefix_len = equals == NULL ? 0 : (size_t)(equals - c->word) + 1;
    *out_kind = propose_kind(c, cli_option_row(find_option(command, option))->kind);
    return true;
}

/* Bash splits words at these characters, so "http://m1:80" becomes "http", ":", "//m1",
 * ":" and "80". */
static bool is_separator(const char *word)
{
    return word[0] != '\0' && word[strspn(word, "=:")] == '\0';
}

/* The index of the command's first word. Common options may come before it, as in `muster
 * --url=m1 app list`. The result is larger than `end` if words[end] belongs to a common
 * option, or if the line begins with any other option. */
static size_t find_first(const char *const *words, size_t end)
{
    size_t at = 1;
    while (at < end && words[at][0] == '-') {
        const char *option = words[at++];
        if (strcmp(option, "--url") == 0) {
            at += at < end && strcmp(words[at], "=") == 0;
            at++; /* the value, or its first piece */
            while (at < end && is_separator(words[at])) {
                at += 2;
            }
        } else if (strcmp(option, "--json") != 0 && strncmp(option, "--url=", 6) != 0) {
            return end + 1; /* a flag of masters and agents, or --help */
        }
    }
    return at;
}

/* Count the arguments from words[first] to words[end - 1] that are not options. */
static size_t count_arguments(const struct cli_command *command,
                              const char *const *words,
                              size_t first,
                              size_t end)
{
    size_t count = 0;
    for (size_t i = first; i < end; i++) {
        /* The value of an option is not an argument, and neither is a later piece of a
         * word that Bash has split. */
        bool is_value = i > first && (takes_value(command, words[i - 1]) ||
                                      is_separator(words[i - 1]));
        count += words[i][0] != '-' && !is_separator(words[i]) && !is_value;
    }
    return count;
}

char *cli_completion_url(const char *const *words, size_t end)
{
    struct mu_buf url;
    mu_buf_init(&url, URL_MAX);
    for (size_t i = 1; i < end; i++) {
        if (strncmp(words[i], "--url=", 6) == 0) {
            mu_buf_clear(&url);
            (void)mu_buf_puts(&url, words[i] + 6);
        } else if (strcmp(words[i], "--url") == 0) {
            mu_buf_clear(&url);
            i += i + 1 < end && strcmp(words[i + 1], "=") == 0;
            i++; /* the value, or its first piece */
            (void)mu_buf_puts(&url, i < end ? words[i] : "");
            for (; i + 2 < end && is_separator(words[i + 1]); i += 2) {
                (void)mu_buf_puts(&url, words[i + 1]);
                (void)mu_buf_puts(&url, words[i + 2]);
            }
        }
    }
    if (url.len == 0) {
        mu_buf_release(&url);
        return NULL;
    }
    return mu_buf_take(&url);
}

static enum cli_kind propose_argument(const struct cli_completion *c,
                                      const struct cli_command *command,
                                      size_t position,
                                      const char *before)
{
    if (command->most != CLI_ANY_NUMBER && position >= command->most) {
        return CLI_NOTHING;
    }
    if (command->first == CLI_COMMAND && position > 0) {
        propose_group(c, cli_command_own_group(before));
        return CLI_NOTHING;
    }
    return propose_kind(c, position == 0 ? command->first : command->rest);
}

/* The index of the first word that belongs to no option of the group, or `end`. */
static size_t
find_verb(const struct cli_command *group, const char *const *words, size_t end)
{
    size_t verb = 2;
    while (verb < end && count_arguments(group, words, 2, verb + 1) == 0) {
        verb++;
    }
    return verb;
}

enum cli_kind cli_complete(const char *const *words,
                           size_t count,
                           size_t index,
                           struct cli_completion *c)
{
    c->word = index < count ? words[index] : "";
    c->prefix_len = 0;
    size_t end = index < count ? index : count;
    size_t skipped = find_first(words, end) - 1;
    if (end > 0 && skipped >= end) {
        return CLI_NOTHING;
    }
    /* From here on, the line looks as if it had no options before the command. */
    words += skipped;
    count -= skipped;
    index -= skipped;
    if (index <= 1 || count < 2) {
        propose_first_words(c);
        return CLI_NOTHING;
    }
    const struct cli_command *command = cli_command_find(words[1]);
    struct cli_command group = {0};
    size_t first = 2;
    if (cli_command_is_group(words[1])) {
        group.options = cli_command_first_of(words[1])->leading;
        size_t verb = find_verb(&group, words, end - skipped);
        command = &group;
        if (verb < end - skipped) {
            command = cli_command_find_in(words[1], words[verb]);
            first = verb + 1;
        }
        if (group.options == NULL && (verb > 2 || (index == 2 && c->word[0] == '-'))) {
            return CLI_NOTHING;
        }
    }
    /* A command that does not exist has no arguments. Shells never pass an index beyond
     * the end of the line, but a person who runs `completion words` may do so. */
    if (command == NULL || index > count) {
        return CLI_NOTHING;
    }
    /* Bash splits "--node=n1" into three words: "--node", "=", "n1". */
    size_t before = index - 1;
    if (strcmp(c->word, "=") == 0) {
        c->word = "";
    } else if (before > first && strcmp(words[before], "=") == 0) {
        before--;
    }
    enum cli_kind kind;
    if (complete_value(command, before >= first ? words[before] : "", c, &kind)) {
        return kind;
    }
    /* Options are proposed only after a hyphen, so that they do not hide the names of
     * apps. */
    if (c->word[0] == '-') {
        propose_options(c, command);
        return CLI_NOTHING;
    }
    if (command == &group) {
        propose_group(c, cli_command_own_group(words[1]));
        return CLI_NOTHING;
    }
    return propose_argument(c, command, count_arguments(command, words, first, index),
                            words[index - 1]);
}

/* ---- the command ---- */

/* Wait only briefly for the master, because the user's shell hangs during that time. */
enum { PATIENCE_MS = 1000 };

#define CANDIDATES_MAX ((size_t)16 * 1024 * 1024)

/* People type ids of apps without the first slash, so accept ids with and without it. */
static void add_app(const struct cli_completion *c, const char *id)
{
    bool has_slash = c->word[c->prefix_len] == '/';
    cli_completion_add(c, id[0] == '/' && !has_slash ? id + 1 : id, "");
}

static void
add_all(const struct cli_completion *c, const json_t *rows, const char *member)
{
    size_t i;
    json_t *row;
    json_array_foreach (rows, i, row) {
        const char *text = cli_text(row, member);
        if (strcmp(member, "id") == 0 && text[0] == '/') {
            add_app(c, text);
        } else {
            cli_completion_add(c, text, "");
        }
    }
}

/* Ask the master for the names. url may be NULL. */
static void complete_names(struct cli_session *s,
                           const char *url,
                           enum cli_kind kind,
                           struct cli_completion *c)
{
    /* Most words need no master, and a client takes a moment to create. */
    if (kind == CLI_NOTHING || cli_connect(s, url, NULL) != CLI_DONE) {
        return;
    }
    json_t *answer = NULL;
    cli_client_set_patience(s->client, PATIENCE_MS);
    if (kind == CLI_APP && cli_view_apps(s, NULL, &answer) == CLI_DONE) {
        add_all(c, answer, "id");
    } else if (kind == CLI_TASK && cli_view_tasks(s, NULL, NULL, &answer) == CLI_DONE) {
        add_all(c, answer, "name");
        add_all(c, answer, "id");
    } else if (kind == CLI_NODE &&
               cli_view_own(s, "/muster/nodes", &answer) == CLI_DONE) {
        /* People know a node by its host's name, and `--node` accepts it. */
        add_all(c, json_object_get(answer, "nodes"), "hostname");
    } else if (kind == CLI_SECRET && cli_get(s, "/muster/secrets", &answer) == CLI_DONE) {
        json_t *secrets = json_object_get(answer, "secrets");
        for (size_t i = json_array_size(secrets); i-- > 0;) {
            const char *name = cli_text(json_array_get(secrets, i), "name");
            if (plug_project_secret_parse(name).kind != PLUG_SECRET_PLAIN) {
                (void)json_array_remove(secrets, i);
            }
        }
        add_all(c, secrets, "name");
    } else if (kind == CLI_PUSHED && cli_get(s, "/muster/images", &answer) == CLI_DONE) {
        add_all(c, json_object_get(answer, "images"), "name");
    } else if (kind == CLI_JOB && cli_get(s, "/muster/jobs", &answer) == CLI_DONE) {
        add_all(c, json_object_get(answer, "jobs"), "id");
    } else if (kind == CLI_DEPLOYMENT &&
               cli_get(s, "/v2/deployments", &answer) == CLI_DONE) {
        add_all(c, answer, "id");
    }
    json_decref(answer);
    cli_client_destroy(s->client);
}

/* words[0] is the literal "words". words[1] is the index of the word to complete, and the
 * user's command line follows. */
static int answer_shell(struct cli_session *s, const char *const *words, size_t count)
{
    uint64_t index;
    /* Only the scripts call this, so a mistake needs no explanation. */
    if (count < 3 || mu_parse_u64(words[1], &index, NULL) < 0) {
        return CLI_USAGE;
    }
    struct mu_buf out;
    mu_buf_init(&out, CANDIDATES_MAX);
    struct cli_completion c = {.out = &out};
    enum cli_kind kind = cli_complete(words + 2, count - 2, (size_t)index, &c);
    /* The shell itself completes files, because it knows about `~` and quotation marks.
     */
    if (kind == CLI_FILE) {
        (void)mu_buf_puts(&out, ":files\n");
    } else {
        size_t end = index < count - 2 ? (size_t)index : count - 2;
        mu_auto_free char *url = cli_completion_url(words + 2, end);
        complete_names(s, url, kind, &c);
    }
    cli_write(s, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
    return CLI_DONE;
}

int cli_completion_run(struct cli_session *s)
{
    const char *const *words = s->args.words.v;
    /* There is at least one word, because the table of commands demands it. */
    if (strcmp(words[0], "words") == 0) {
        return answer_shell(s, words, s->args.words.count);
    }
    const char *script = cli_completion_script(words[0]);
    if (script == NULL) {
        cli_error(s,
                  "There is no completion for '%s'. There is one for bash, zsh and fish.",
                  words[0]);
        return CLI_USAGE;
    }
    cli_write(s, script, strlen(script));
    return CLI_DONE;
}
