/* See folder_report.h. */
#include "cli/volumes/folder_report.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"

enum { NAMED_MAX = 10 };

/* The scan owns the result. */
static const char *shown_path(const struct cli_folder_plan *p, const char *path)
{
    return cli_end_join(&p->scan->end, cli_text(p->folder, "source"),
                        cli_is(p->folder, "only", path) ? "" : path);
}

static void say_how_many_more(const struct cli_folder_plan *p, size_t count)
{
    if (count > NAMED_MAX) {
        cli_hint(p->s, "  and %zu more", count - NAMED_MAX);
    }
}

/* ---- conflicts ---- */

static void explain_conflict(const struct cli_folder_plan *p, size_t index)
{
    const struct merge_step *step = &p->merge.steps[index];
    const char *path = p->merge.target.v[index].path, *name = shown_path(p, path);
    const char *other = step->other != NULL ? shown_path(p, step->other) : "";
    const char *change = cli_entries_find(&p->scan->entries, path) != NULL
                             ? "has another version"
                             : "has dropped it";
    switch (step->outcome) {
    case MERGE_CHANGED:
        cli_error(p->s, "The service has changed %s, and the project %s.", name, change);
        break;
    case MERGE_OPEN:
        cli_error(p->s, "The service has %s open for writing, and the project %s.", name,
                  change);
        break;
    case MERGE_HAS_LOG:
        cli_error(p->s,
                  "%s may have the service's newest data of %s, and the project %s.",
                  other, name, change);
        break;
    case MERGE_IS_LOG:
        cli_error(p->s, "%s may be a log, which would change the service's database %s.",
                  name, other);
        break;
    case MERGE_IS_PART:
        cli_error(p->s, "%s may belong to one database with the service's %s.", name,
                  other);
        break;
    case MERGE_NOT_EMPTY:
        cli_error(
            p->s,
            "The project has the file %s, but the volume has a directory there, and a "
            "deploy may not delete %s. Move that away with 'muster compose exec'.",
            name, other);
        break;
    case MERGE_NOTHING:
    case MERGE_WRITE:
    case MERGE_HELD:
    case MERGE_AMONG_DATA:
    case MERGE_AMBIGUOUS:
        break;
    }
}

static const char *how_to_unsend(const struct cli_folder_plan *p, const char *path)
{
    if (p->scan->tracked == NULL) {
        return "remove it from this copy of the project";
    }
    if (merge_path_above(&p->merge.listed, path) != NULL) {
        return "remove its path from 'sendIgnored', and have git ignore it";
    }
    if (json_object_get(p->scan->ignored, path) != NULL) {
        return "set the mount option 'sendIgnored: false'";
    }
    return cli_is(p->folder, "only", "")
               ? "run 'git rm --cached' for it, and add it to .gitignore"
               : "run 'git rm --cached' for it, add it to .gitignore, and set the mount "
                 "option 'sendIgnored: false'";
}

static void advise_on_conflict(const struct cli_folder_plan *p,
                               const char *first,
                               bool may_be_database)
{
    cli_hint(p->s, "If such a file is the service's data, %s.%s", how_to_unsend(p, first),
             may_be_database ? " Do that for all files of its database." : "");
    /* No hint may lead to a copy of a database without its log, or the other way round.
     */
    if (may_be_database) {
        cli_hint(p->s, "If it is no part of a database, or if you mean to replace the "
                       "database, deploy with --overwrite=FILE for the file and for each "
                       "of its logs. An open file needs 'muster compose stop' first.");
        return;
    }
    const char *app = cli_text(p->folder, "app");
    mu_auto_free char *from = mu_xasprintf("%.*s:%s", (int)(strrchr(app, '/') - app) - 1,
                                           app + 1, shown_path(p, first));
    mu_auto_free char *source = cli_shell_word(from),
                      *path = cli_shell_word(shown_path(p, first));
    cli_hint(p->s, "To keep the service's changes, fetch its version and merge it into "
                   "the project:");
    cli_hint(p->s, "  muster volume copy %s ./from-service", source);
    cli_hint(p->s, "Then, or to discard them, deploy with --overwrite=%s", path);
}

static bool report_conflicts(const struct cli_folder_plan *p)
{
    const char *first = NULL, *among_data = NULL;
    size_t count = 0;
    bool may_be_database = false;
    for (size_t i = 0; i < p->merge.target.count; i++) {
        const struct merge_step *step = &p->merge.steps[i];
        if (step->outcome == MERGE_AMONG_DATA) {
            among_data = step->other;
        } else if (merge_is_conflict(step->outcome) && step->outcome != MERGE_AMBIGUOUS &&
                   count++ < NAMED_MAX) {
            explain_conflict(p, i);
            may_be_database |= step->outcome == MERGE_CHANGED && step->other == NULL
                                   ? step->found->kind == VF_FILE && !step->found->is_text
                                   : step->outcome != MERGE_NOT_EMPTY;
            first = first == NULL && step->outcome != MERGE_NOT_EMPTY
                        ? p->merge.target.v[i].path
                        : first;
        }
    }
    say_how_many_more(p, count);
    if (first != NULL) {
        advise_on_conflict(p, first, may_be_database);
    }
    if (among_data != NULL) {
        const char *listed =
            shown_path(p, merge_path_above(&p->merge.listed, among_data));
        mu_auto_free char *path = cli_shell_word(listed);
        cli_error(p->s,
                  "This deploy would delete files in %s, where the volume also has files "
                  "that no deploy has sent, such as %s.",
                  listed, shown_path(p, among_data));
        cli_hint(p->s,
                 "If that directory has the service's data, remove it from "
                 "'sendIgnored'. To delete the files that were sent there and that this "
                 "checkout lacks, deploy with --overwrite=%s",
                 path);
    }
    return count > 0 || among_data != NULL;
}

/* ---- files that are not the release's ---- */

/* The outermost directory above the file in which git tracks nothing, or the file. */
static void
add_path_to_list(const struct cli_folder_plan *p, const char *path, json_t *list)
{
    mu_auto_free char *above = mu_xstrdup(path);
    char *slash = strchr(above, '/');
    for (; slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (json_object_get(p->scan->tracked, above) == NULL) {
            break;
        }
        *slash = '/';
    }
    bool is_whole =
        json_object_size(p->scan->tracked) == 0 || cli_is(p->folder, "only", path);
    (void)json_object_set_new(list, is_whole ? "." : above, json_true());
}

static bool report_ambiguous(const struct cli_folder_plan *p, bool are_ignored)
{
    json_auto_t *to_list = json_object(), *quoted = json_array();
    size_t count = 0;
    for (size_t i = 0; i < p->merge.target.count; i++) {
        const char *path = p->merge.target.v[i].path;
        if (p->merge.steps[i].outcome != MERGE_AMBIGUOUS ||
            (json_object_get(p->scan->ignored, path) != NULL) != are_ignored) {
            continue;
        }
        if (count++ == 0) {
            cli_error(p->s,
                      "These files are new or changed, and %s. So they may be "
                      "development data:",
                      are_ignored ? "git ignores them"
                                  : "git neither tracks nor ignores them");
        }
        if (count <= NAMED_MAX) {
            cli_hint(p->s, "  %s", shown_path(p, path));
        }
        add_path_to_list(p, path, to_list);
    }
    say_how_many_more(p, count);
    const char *path;
    const json_t *unused;
    json_object_foreach (to_list, path, unused) {
        (void)json_array_append_new(quoted, json_string(path));
    }
    mu_auto_free char *list = json_dumps(quoted, 0);
    if (count > 0 && are_ignored) {
        cli_hint(p->s,
                 "Ignored files only fill a new volume. If these are data, remove "
                 "'sendIgnored' from the options of the mount %s. If they are "
                 "dependencies or build output, write 'sendIgnored: %s' there.",
                 cli_text(p->folder, "source"), list);
    } else if (count > 0) {
        cli_hint(p->s, "To deploy them, run 'git add', or list them in the mount option "
                       "'sendIgnored'. To leave them here, add them to .gitignore.");
    }
    return count > 0;
}

int cli_folder_report_obstacles(const struct cli_folder_plan *p)
{
    if (p->missing != NULL) {
        cli_error(p->s, "'sendIgnored' lists %s, but this checkout has no files there.",
                  shown_path(p, p->missing));
        cli_hint(p->s, "Install or build them, or remove the path from the list.");
        return CLI_CONFLICT;
    }
    if (p->lacks_git) {
        cli_error(p->s,
                  "%s was deployed from a git checkout, and without git, the release's "
                  "files cannot be told from local data.",
                  cli_text(p->folder, "source"));
        cli_hint(
            p->s,
            "Deploy from a checkout. To send all files of this copy, add --new-origin.");
        return CLI_CONFLICT;
    }
    bool has_obstacle = report_ambiguous(p, false);
    has_obstacle |= report_ambiguous(p, true);
    has_obstacle |= report_conflicts(p);
    return has_obstacle ? CLI_CONFLICT : CLI_DONE;
}

/* ---- changes ---- */

static void say_moves(const struct cli_folder_plan *p)
{
    size_t count = 0;
    for (size_t i = 0; i < p->moves.count; i++) {
        const struct vf_entry *e = &p->moves.v[i];
        /* git shows neither other versions of ignored files, nor what is overwritten. */
        bool is_unseen = vf_is_content(e->was) &&
                         (json_object_get(p->scan->ignored, e->path) != NULL ||
                          merge_path_above(&p->merge.overwritten, e->path) != NULL);
        if (p->s->is_brief && strcmp(e->hash, VF_ABSENT) != 0 && !is_unseen) {
            continue;
        }
        /* A directory goes without saying if the next line is about a path in it. */
        bool is_named = e->kind != VF_DIRECTORY || i + 1 == p->moves.count ||
                        strncmp(e[1].path, e->path, strlen(e->path)) != 0;
        if (is_named && count++ == 0) {
            mu_auto_free char *volume = mu_xasprintf(
                ", for %s:%s", cli_text(p->folder, "app"), cli_text(p->folder, "volume"));
            cli_hint(p->s, "Files of %s%s:", p->scan->end.folder,
                     cli_uses_compose_terms(p->s) ? "" : volume);
        }
        if (is_named && count <= NAMED_MAX) {
            cli_hint(p->s, "  %c %s",
                     strcmp(e->hash, VF_ABSENT) == 0  ? '-'
                     : strcmp(e->was, VF_ABSENT) == 0 ? '+'
                                                      : '~',
                     e->path);
        }
    }
    say_how_many_more(p, count);
}

static const char *why_files_stay(const struct cli_folder_plan *p)
{
    if (p->scan->file_count == 0) {
        return "A missing or empty directory deletes nothing.";
    }
    if (p->scan->tracked == NULL) {
        return "Without git, a deploy deletes nothing in a writable directory.";
    }
    return "A deploy deletes no file that may be the service's, or that git has not "
           "checked out.";
}

static void say_leftovers(const struct cli_folder_plan *p)
{
    if (p->leftovers.count == 0) {
        return;
    }
    cli_hint(p->s, "Note: %s lacks these files, but they stay in the volume. %s",
             cli_text(p->folder, "source"), why_files_stay(p));
    for (size_t i = 0; i < p->leftovers.count && i < NAMED_MAX; i++) {
        cli_hint(p->s, "  %s", p->leftovers.v[i].path);
    }
    say_how_many_more(p, p->leftovers.count);
}

static void say_edits(const struct cli_folder_plan *p)
{
    size_t count = 0;
    for (size_t i = 0; p->reads_all && i < p->merge.target.count; i++) {
        const struct vf_entry *e = &p->merge.target.v[i];
        const struct merge_step *step = &p->merge.steps[i];
        if (step->outcome != MERGE_NOTHING || step->found == NULL || e->is_fill ||
            !vf_is_content(e->hash) || strcmp(step->found->hash, e->hash) == 0) {
            continue;
        }
        if (count++ == 0) {
            cli_hint(p->s, "These files were edited in the cluster, and stay as they are "
                           "unless you deploy with --overwrite=FILE:");
        }
        if (count <= NAMED_MAX) {
            cli_hint(p->s, "  %s%s", shown_path(p, e->path),
                     strcmp(step->found->hash, VF_ABSENT) == 0 ? " (deleted)" : "");
        }
    }
    say_how_many_more(p, count);
}

void cli_folder_report_changes(const struct cli_folder_plan *p)
{
    say_moves(p);
    say_leftovers(p);
    say_edits(p);
}
