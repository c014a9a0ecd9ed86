/* Each state has one function that handles its events. states.c has the table of the
 * allowed moves. dkr_act() makes the engine call that belongs to a state, when the
 * machine enters the state and again after each back-off. So every such call must be safe
 * to repeat. The exception is a start call that got no answer: see in_start(). */
#include "machine.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "containers/oom.h"
#include "effects.h"

enum {
    /* The pauses between these attempts add up to about 6 s. */
    LAUNCH_ATTEMPTS = 7,
    PID_KILL_ATTEMPTS = 3,
    /* The pauses between these attempts add up to about 16 s. Then the agent gets an
     * answer, even if the engine is still unavailable. */
    GIVE_UP_ATTEMPTS = 9,
    /* The name of a container stays taken for a while if the engine is still carrying out
     * a create call that the agent sent before a crash. See in_clash(). */
    CLASHES_MAX = 7,
    /* Another program may remove the image between the pull and the create call, so allow
     * a second pull. */
    IMAGE_TRIES = 2,
    /* After this many SIGKILLs, the machine has the engine remove the container by
     * force. */
    KILLS_MAX = 3,
    KILL_WAIT_MS = 5000,
};

/* Describes how a container ended, as a status and as text, in m->exit. The agent turns
 * the description into TASK_FAILED or TASK_FINISHED (core/agent/machine/task_end.c).
 * Pure. */

/* The exit status cannot be found out, for the reason `why`. */
static void exit_lost(struct dkr_machine *m, const char *why)
{
    m->exit = (struct mu_container_exit){.struct_size = sizeof(m->exit)};
    (void)snprintf(m->exit_text, sizeof(m->exit_text), "%s", why); /* fits */
    m->exit.message = m->exit_text;
}

static void set_status(struct dkr_machine *m, const struct dkr_found *found)
{
    int64_t code = found->exit_code;
    const char *error = found->error;
    char signal[32] = "";
    if (code > 128 && code < 128 + 65) {
        /* As a shell does, an engine reports 128 plus the signal's number for a program
         * that a signal has killed. Linux has the signals 1 to 64. */
        (void)snprintf(signal, sizeof(signal), " (signal %d)",
                       (int)code - 128); /* fits */
    }
    /* The engine also sets OOMKilled when the kernel killed only a child of the main
     * process. Such a container may still end with status 0. */
    bool oom = found->oom && code != 0;
    const char *cause =
        found->is_host_oom ? PLUG_HOST_OOM_TEXT ": " : "Memory limit exceeded: ";
    m->exit = (struct mu_container_exit){
        .struct_size = sizeof(m->exit),
        .has_status = true,
        /* The layout of waitpid(): the exit code is in the second byte. */
        .wait_status = (int32_t)((code & 0xff) << 8),
        .oom = oom && !found->is_host_oom,
        .message = m->exit_text,
        .plain_end = oom || *error != '\0' ? 0 : MU_END_OF_CONTAINER,
    };
    (void)snprintf(m->exit_text, /* long enough for the longest error text */
                   sizeof(m->exit_text), "%sContainer exited with status %d%s%s%s",
                   oom ? cause : "", (int)code, signal, *error != '\0' ? ": " : "",
                   error);
}

/* An inspect call has found that the container does not run. Describe the end from the
 * call's result. */
static void exit_from(struct dkr_machine *m, const struct dkr_found *found)
{
    if (found->was_stopped) {
        exit_lost(
            m,
            "Container was stopped from outside, or by a restart of the Docker engine");
        size_t len = strlen(m->exit_text);
        if (found->exit_code != 0) {
            (void)snprintf(m->exit_text + len, sizeof(m->exit_text) - len,
                           ", and exited with status %d", (int)found->exit_code);
        }
    } else if (found->was_started) {
        set_status(m, found);
    } else {
        exit_lost(m, "Container is there but was never started");
    }
}

/* The engine does not know the container. Use the exit status of the long poll, if there
 * is one. */
static void exit_of_missing(struct dkr_machine *m)
{
    if (m->has_wait_code) {
        /* The long poll reports the exit status, but not whether the container exceeded
         * its memory limit. */
        set_status(m, &(struct dkr_found){.exit_code = m->wait_code, .error = ""});
    } else {
        exit_lost(m, "Container is gone: removed by someone else, or the engine lost it");
    }
}

/* The container is gone. Give the agent the callbacks that it still waits for, in the
 * order that it expects. */
static void finish(struct dkr_machine *m, struct dkr_effects *out)
{
    dkr_enter(m, out, DKR_GONE);
    dkr_fx_stop_following(m, out);
    /* If no inspect has found the end, the exit status is unknown. That happens if the
     * machine gave up waiting for the end and removed the container by force. */
    if (m->exit.message == NULL && m->was_killed && !m->has_wait_code) {
        exit_lost(m, "Container was removed by force");
    } else if (m->exit.message == NULL) {
        exit_of_missing(m);
    }
    dkr_fx_launched(m, out, m->fail_status < 0 ? m->fail_status : -ECANCELED);
    dkr_fx_exit(m, out);
    dkr_fx_destroyed(m, out, 0);
    (void)dkr_fx_emit(out, DKR_FX_FORGET);
}

static void set_fail(struct dkr_machine *m, int status, const char *text)
{
    m->fail_status = status;
    (void)snprintf(m->fail_text, sizeof(m->fail_text), "%s", text); /* may be cut */
}

static void note_found(struct dkr_machine *m, const struct dkr_found *found)
{
    (void)snprintf(m->id, sizeof(m->id), "%s", found->id); /* fits */
    m->stop_signal = found->stop_signal;
    /* An engine reports no pid and no address for a container that has ended, so keep the
     * last known ones. */
    if (found->is_running) {
        m->pid = found->pid;
        (void)snprintf(m->ip, sizeof(m->ip), "%s", found->ip); /* fits */
    }
}

/* The engine has no such container, so there is nothing to remove. */
static void note_missing(struct dkr_machine *m)
{
    exit_of_missing(m);
    m->id[0] = '\0';
    m->may_exist = false;
}

/* ---- ways out of a launch ---- */

/* The launch failed, or the agent wants the container destroyed. Remove the container
 * from the engine, if it may exist there. */
static void give_up(struct dkr_machine *m, struct dkr_effects *out)
{
    m->is_start_unsure = false;
    m->unsure_starts = 0;
    if (m->id[0] != '\0') {
        dkr_enter(m, out, DKR_REMOVE);
        dkr_fx_stop_following(m, out);
        dkr_act(m, out);
    } else if (m->may_exist) {
        dkr_move(m, out, DKR_FIND);
    } else {
        finish(m, out);
    }
}

static void
fail(struct dkr_machine *m, struct dkr_effects *out, int status, const char *text)
{
    if (!m->is_destroying) { /* a destroy has already set the reason */
        set_fail(m, status, text);
    }
    give_up(m, out);
}

static bool is_no_answer(const struct dkr_event *ev)
{
    return ev->outcome == DKR_UNREACHED || ev->outcome == DKR_UNKNOWN;
}

static bool is_refused_with(const struct dkr_event *ev, int http_status)
{
    return ev->outcome == DKR_REFUSED && ev->http_status == http_status;
}

/* Return true if a removal is done. 404 means that there was nothing to remove. */
static bool is_removed(const struct dkr_event *ev)
{
    return ev->outcome == DKR_OK || is_refused_with(ev, 404);
}

/* The call got no answer, or got an error that may be temporary. Repeat the call, up to
 * LAUNCH_ATTEMPTS times. */
static void
retry_or_fail(struct dkr_machine *m, struct dkr_effects *out, const struct dkr_event *ev)
{
    m->attempts++;
    if (m->attempts < LAUNCH_ATTEMPTS) {
        dkr_fx_back_off(m, out, m->attempts);
    } else {
        fail(m, out, MU_E_UNAVAILABLE, ev->text);
    }
}

/* ---- one function per state ---- */

static void
in_new(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_LAUNCH) {
        m->owes_launched = true;
        /* Usually the engine has the image already. If not, the create fails with 404,
         * and create_answer() gets the image. */
        dkr_move(m, out, m->force_pull ? DKR_IMAGE : DKR_CREATE);
    } else if (ev->type == DKR_EV_RECOVER) {
        m->owes_recovered = true;
        m->was_launched = ev->was_launched;
        /* The agent writes a task to its journal before the launch. So the container may
         * exist, whether or not the agent was notified of the start. */
        m->may_exist = true;
        dkr_move(m, out, DKR_ADOPT);
    } else if (ev->type == DKR_EV_DESTROY) {
        finish(m, out);
    }
}

static void
adopt_answer(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->outcome == DKR_OK && !ev->found->is_ours) {
        exit_lost(m,
                  "Container is gone: its name is used by a container that is not ours");
        finish(m, out);
    } else if (ev->outcome == DKR_OK) {
        note_found(m, ev->found);
        if (ev->found->is_running && !m->was_launched && m->hooks == DKR_HOOKS_DUE) {
            /* Nobody knows how far the hooks have got, and they must not run twice in one
             * container. */
            exit_lost(m, "The agent restarted during the container's post-start hooks");
            dkr_move(m, out, DKR_REMOVE);
        } else if (ev->found->is_running) {
            dkr_fx_recovered_running(m, out);
            dkr_fx_follow_logs(m, out);
            dkr_move(m, out, m->is_destroying ? DKR_KILLING : DKR_RUNNING);
        } else if (ev->found->was_started) {
            /* The agent may have died before it was notified of the start. The container
             * has run in any case, so its end counts as the end of the task. */
            m->was_launched = true;
            exit_from(m, ev->found);
            /* The engine may have stopped it meanwhile: see examine_answer(). */
            if (m->may_finish && ev->found->exit_code == 0) {
                exit_lost(m, "Container ended while the agent was away");
            }
            dkr_move(m, out, DKR_DRAIN);
        } else {
            /* The container was created but never started. finish() notifies the agent
             * after the removal, when the container's id is free again. */
            exit_from(m, ev->found);
            dkr_move(m, out, DKR_REMOVE);
        }
    } else if (is_refused_with(ev, 404)) {
        note_missing(m);
        finish(m, out);
    } else if (++m->attempts < LAUNCH_ATTEMPTS) {
        dkr_fx_back_off(m, out, m->attempts);
    } else if (m->was_launched) {
        /* The container may still run although the engine does not answer. Report it as
         * running, and keep asking. */
        dkr_fx_recovered_running(m, out);
        dkr_move(m, out, DKR_EXAMINE);
    } else {
        /* The container may run, but the agent was never notified of its start. So the
         * agent does not treat it as running, and the container must be removed. */
        exit_lost(m, "");
        dkr_fx_exit(m, out);
        m->is_destroying = true;
        dkr_move(m, out, DKR_EXAMINE);
    }
}

static void
in_adopt(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER) {
        adopt_answer(m, ev, out);
    }
}

static void
in_image(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER && ev->outcome == DKR_OK) {
        m->image_tries++;
        dkr_move(m, out, DKR_CREATE);
    } else if (ev->type == DKR_EV_ANSWER && is_no_answer(ev)) {
        retry_or_fail(m, out, ev);
    } else if (ev->type == DKR_EV_ANSWER) {
        fail(m, out, MU_E_IMAGE, ev->text);
    } else if (ev->type == DKR_EV_DESTROY) {
        set_fail(m, -ECANCELED, "Container destroyed while pulling image");
        give_up(m, out);
    }
}

static void
create_answer(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->outcome == DKR_OK) {
        (void)snprintf(m->id, sizeof(m->id), "%s", ev->id); /* fits */
        m->may_exist = true;
    } else if (ev->outcome == DKR_UNKNOWN) {
        /* The engine got the request. It may have created the container before the
         * connection broke. */
        m->may_exist = true;
    }
    if (m->is_destroying) {
        /* The agent asked for the removal while the create call was under way.
         * in_create() waited for this answer, because the answer contains the id of the
         * container to remove. */
        give_up(m, out);
    } else if (m->is_rehearsal && (ev->outcome == DKR_OK || is_refused_with(ev, 404))) {
        fail(m, out, DKR_REHEARSED, "");
    } else if (ev->outcome == DKR_OK) {
        dkr_move(m, out, DKR_START);
    } else if (is_refused_with(ev, 404) && m->image_tries < IMAGE_TRIES) {
        /* 404 means that the engine does not have the image. */
        dkr_move(m, out, DKR_IMAGE);
    } else if (is_refused_with(ev, 409) && m->clashes < CLASHES_MAX) {
        /* 409 means that another container has the name. */
        m->clashes++;
        dkr_move(m, out, DKR_CLASH);
    } else if (is_no_answer(ev)) {
        retry_or_fail(m, out, ev);
    } else {
        fail(m, out, MU_E_PLUGIN, ev->text);
    }
}

static void
in_create(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER) {
        create_answer(m, ev, out);
    } else if (ev->type == DKR_EV_DESTROY) {
        set_fail(m, -ECANCELED, "Container destroyed while being created");
        /* Do not cancel a create that is under way: the engine could still finish it, and
         * we would not learn of the new container. */
        if (!m->call_pending) {
            give_up(m, out);
        }
    }
}

static void
in_clash(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_DESTROY) {
        set_fail(m, -ECANCELED, "Container destroyed while being created");
        give_up(m, out);
    } else if (ev->type == DKR_EV_ANSWER && ev->outcome == DKR_OK) {
        if (ev->found->is_ours) {
            /* The container is left over from an earlier create call that had no
             * answer. */
            (void)snprintf(m->id, sizeof(m->id), "%s", ev->found->id); /* fits */
            dkr_move(m, out, DKR_CLEAR);
        } else {
            m->may_exist = false;
            fail(m, out, MU_E_CONFLICT,
                 "the container's name is taken by a container that is not ours");
        }
    } else if (ev->type == DKR_EV_ANSWER && is_refused_with(ev, 404)) {
        /* The container with this name is gone, or is not visible yet. The engine may
         * still be working on a create call that the agent sent before a crash. Such a
         * call reserves the name, but an inspect does not find its container yet. */
        dkr_enter(m, out, DKR_CREATE);
        dkr_fx_back_off(m, out, m->clashes);
    } else if (ev->type == DKR_EV_ANSWER) {
        retry_or_fail(m, out, ev);
    }
}

static void
in_clear(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_DESTROY) {
        set_fail(m, -ECANCELED, "Container destroyed while being created");
        give_up(m, out);
    } else if (ev->type == DKR_EV_ANSWER && is_removed(ev)) {
        m->id[0] = '\0';
        m->may_exist = false;
        dkr_move(m, out, DKR_CREATE);
    } else if (ev->type == DKR_EV_ANSWER) {
        retry_or_fail(m, out, ev);
    }
}

static void
in_start(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_DESTROY) {
        set_fail(m, -ECANCELED, "Container destroyed while being started");
        give_up(m, out);
    } else if (ev->type == DKR_EV_ANSWER && ev->outcome == DKR_OK) {
        /* Begin the long poll and the log before the inspect. The container may end, and
         * even be removed, before the engine answers the inspect. */
        m->unsure_starts = 0;
        dkr_enter(m, out, DKR_LOOK);
        dkr_fx_wait(m, out);
        dkr_fx_follow_logs(m, out);
        dkr_act(m, out);
    } else if (ev->type == DKR_EV_ANSWER && ev->outcome == DKR_UNKNOWN &&
               ++m->unsure_starts >= LAUNCH_ATTEMPTS) {
        fail(m, out, MU_E_UNAVAILABLE, ev->text);
    } else if (ev->type == DKR_EV_ANSWER && ev->outcome == DKR_UNKNOWN) {
        /* The container may have run and ended already. Repeating the call would run its
         * command a second time. So pause, and then inspect the container first. */
        m->is_start_unsure = true;
        dkr_enter(m, out, DKR_LOOK);
        dkr_fx_back_off(m, out, m->unsure_starts);
    } else if (ev->type == DKR_EV_ANSWER && is_no_answer(ev)) {
        retry_or_fail(m, out, ev);
    } else if (ev->type == DKR_EV_ANSWER) {
        /* Only the engine knows that the container has not started. A status above 500
         * may come from a proxy that has passed the request on. */
        m->was_start_refused = ev->http_status != 0 && ev->http_status <= 500;
        fail(m, out, MU_E_PLUGIN, ev->text);
    }
}

static void enter_running(struct dkr_machine *m, struct dkr_effects *out)
{
    if (!m->wait_pending && m->has_wait_code) {
        /* The long poll reported an end while the inspect was under way. The inspect's
         * answer may describe the time before this end, so inspect again. */
        dkr_enter(m, out, DKR_RUNNING);
        dkr_move(m, out, DKR_EXAMINE);
    } else if (!m->wait_pending && m->wait_failures > 0) {
        /* The long poll has failed. Start it again after a pause, because an engine in
         * trouble would make each new poll fail at once. */
        dkr_enter(m, out, DKR_RUNNING);
        dkr_fx_back_off(m, out, m->wait_failures);
    } else {
        dkr_move(m, out, DKR_RUNNING);
    }
}

static void
look_answer(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->outcome == DKR_OK && m->is_start_unsure && !ev->found->was_started) {
        m->is_start_unsure = false;
        dkr_move(m, out, DKR_START);
    } else if (ev->outcome == DKR_OK) {
        note_found(m, ev->found);
        if (m->is_start_unsure) { /* in_start() began no long poll or log */
            m->is_start_unsure = false;
            m->unsure_starts = 0;
            dkr_fx_wait(m, out);
            dkr_fx_follow_logs(m, out);
        }
        if (ev->found->is_running && m->hooks == DKR_HOOKS_DUE) {
            dkr_move(m, out, DKR_HOOKS);
            return;
        }
        if (ev->found->is_running && m->hooks == DKR_HOOKS_FAILED) {
            give_up(m, out);
            return;
        }
        dkr_fx_launched(m, out, 0);
        if (ev->found->is_running) {
            enter_running(m, out);
        } else {
            /* The container has ended already. The agent is still notified of the launch
             * first, because it expects an end only after a launch. */
            exit_from(m, ev->found);
            dkr_move(m, out, DKR_DRAIN);
        }
    } else if (is_refused_with(ev, 404) && m->has_wait_code) {
        /* The container ended and was removed at once, but the long poll has reported its
         * exit status. */
        dkr_fx_launched(m, out, 0);
        note_missing(m);
        dkr_move(m, out, DKR_DRAIN);
    } else if (is_refused_with(ev, 404)) {
        fail(m, out, MU_E_PLUGIN, "the container vanished right after its start");
    } else if (++m->attempts < LAUNCH_ATTEMPTS) {
        dkr_fx_back_off(m, out, m->attempts);
    } else if (m->is_start_unsure || ev->is_unconnected || m->hooks != DKR_HOOKS_DONE) {
        fail(m, out, MU_E_UNAVAILABLE, ev->text);
    } else {
        /* The engine has confirmed the start, so the launch has succeeded. DKR_EXAMINE
         * keeps asking for the pid and the address. */
        dkr_fx_launched(m, out, 0);
        dkr_move(m, out, DKR_EXAMINE);
    }
}

static void
in_look(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER) {
        look_answer(m, ev, out);
    } else if (ev->type == DKR_EV_DESTROY) {
        set_fail(m, -ECANCELED, "Container destroyed while being started");
        give_up(m, out);
    }
}

static void
in_hooks(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER) {
        m->hooks = ev->outcome == DKR_OK ? DKR_HOOKS_DONE : DKR_HOOKS_FAILED;
        if (m->hooks == DKR_HOOKS_FAILED) {
            set_fail(m, MU_E_PLUGIN, ev->text);
        }
        /* A hook also fails if the container ends. That end then says more. */
        dkr_move(m, out, DKR_LOOK);
    } else if (ev->type == DKR_EV_DESTROY) {
        set_fail(m, -ECANCELED, "Container destroyed during its post-start hooks");
        give_up(m, out);
    }
}

static void
in_running(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_WAITED || ev->type == DKR_EV_HINT) {
        /* The long poll also ends when the engine restarts. So only an inspect can
         * confirm that the container has ended. */
        dkr_move(m, out, DKR_EXAMINE);
    } else if (ev->type == DKR_EV_DESTROY) {
        dkr_move(m, out, DKR_KILLING);
    }
}

/* The engine does not answer. If the container is being destroyed, kill its first process
 * ourselves, and later have the engine remove it by force. */
static void examine_trouble(struct dkr_machine *m,
                            const struct dkr_event *ev,
                            struct dkr_effects *out)
{
    m->attempts++;
    if (m->is_destroying) {
        set_fail(m, MU_E_UNAVAILABLE, ev->text);
        if (m->attempts >= PID_KILL_ATTEMPTS && m->pid > 0 && !m->pid_killed) {
            (void)dkr_fx_emit(out, DKR_FX_KILL_PID);
            m->pid_killed = true;
        }
        if (m->attempts >= LAUNCH_ATTEMPTS) {
            give_up(m, out);
            return;
        }
    }
    dkr_fx_back_off(m, out, m->attempts);
}

static void
examine_answer(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->outcome == DKR_OK && !ev->found->is_ours) {
        /* Another container has the name, so ours is gone. */
        note_missing(m);
        dkr_move(m, out, DKR_DRAIN);
    } else if (ev->outcome == DKR_OK && ev->found->is_running) {
        note_found(m, ev->found);
        /* If the long poll has reported an exit status, another program has started the
         * container again since then. So that status is out of date. */
        m->has_wait_code = false;
        if (!m->is_destroying) {
            dkr_fx_follow_logs(m, out);
            enter_running(m, out);
        } else if (m->kills < KILLS_MAX) {
            /* The container still runs, so kill it again. */
            dkr_move(m, out, DKR_KILLING);
        } else {
            give_up(m, out);
        }
    } else if (ev->outcome == DKR_OK) {
        note_found(m, ev->found);
        exit_from(m, ev->found);
        /* An engine that shuts down stops its containers, and most servers then exit with
         * 0. They must not count as finished. */
        if (m->may_finish && m->attempts > 0 && !m->is_destroying &&
            ev->found->exit_code == 0) {
            exit_lost(m, "Container ended while the Docker engine was away");
        }
        dkr_move(m, out, DKR_DRAIN);
    } else if (is_refused_with(ev, 404)) {
        note_missing(m);
        dkr_move(m, out, DKR_DRAIN);
    } else {
        examine_trouble(m, ev, out);
    }
}

static void
in_examine(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER) {
        examine_answer(m, ev, out);
    } else if (ev->type == DKR_EV_DESTROY && !m->call_pending) {
        /* Do not wait for the end of the back-off, because the agent waits for the
         * removal. Reset the count of attempts, because the limits in examine_trouble()
         * apply only to the attempts of a destroy. */
        m->attempts = 0;
        if (m->timer_armed) {
            (void)dkr_fx_emit(out, DKR_FX_TIMER_STOP);
            m->timer_armed = false;
        }
        dkr_act(m, out);
    }
}

static void
in_killing(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_WAITED || ev->type == DKR_EV_TIMER) {
        dkr_move(m, out, DKR_EXAMINE);
    } else if (ev->type == DKR_EV_ANSWER && ev->outcome == DKR_OK) {
        /* SIGKILL is sent, and the long poll reports when the processes are gone. */
        if (m->wait_pending) {
            dkr_fx_timer(m, out, KILL_WAIT_MS);
        } else {
            dkr_move(m, out, DKR_EXAMINE);
        }
    } else if (ev->type == DKR_EV_ANSWER) {
        /* The engine refuses to kill a container that does not run. So this container may
         * have ended by itself. */
        dkr_move(m, out, DKR_EXAMINE);
    }
}

/* The agent is notified of the end only when the last output is in the sandbox. So a user
 * who sees that a task has failed also finds the task's complete output. */
static void
in_drain(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_LOGS_DONE || ev->type == DKR_EV_TIMER) {
        /* After the time limit, report the end without the rest of the output. */
        if (ev->type == DKR_EV_LOGS_DONE) {
            m->logs_open = false;
        }
        dkr_fx_stop_following(m, out);
        dkr_fx_exit(m, out);
        if (m->is_destroying) {
            give_up(m, out);
        } else {
            dkr_move(m, out, DKR_EXITED);
        }
    }
}

/* The container stays until the agent has stored the end and asks for the removal. If the
 * agent dies before that, the restarted agent can still read the exit status from the
 * engine. */
static void
in_exited(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_DESTROY) {
        give_up(m, out);
    }
}

/* The engine has failed to remove the container. Keep trying. After GIVE_UP_ATTEMPTS,
 * also give the agent the answers that it waits for. */
static void removal_trouble(struct dkr_machine *m,
                            const struct dkr_event *ev,
                            struct dkr_effects *out)
{
    m->attempts++;
    if (m->attempts == PID_KILL_ATTEMPTS && m->pid > 0 && !m->pid_killed) {
        (void)dkr_fx_emit(out, DKR_FX_KILL_PID);
        m->pid_killed = true;
    }
    /* A container that never ran cannot harm its replacement, so that need not wait. An
     * engine that exits during a start can leave a mount that blocks the removal. */
    if (m->attempts >= GIVE_UP_ATTEMPTS || m->was_start_refused) {
        dkr_fx_launched(m, out, m->fail_status < 0 ? m->fail_status : -ECANCELED);
    }
    if (m->attempts >= GIVE_UP_ATTEMPTS) {
        /* The agent's recovery ends only when the agent has a result for each container.
         * So report this container now, or it would block the recovery. */
        if (m->owes_recovered) {
            dkr_fx_exit(m, out);
        }
        if (m->owes_destroyed) {
            set_fail(m, MU_E_UNAVAILABLE, ev->text);
            dkr_fx_destroyed(m, out, MU_E_UNAVAILABLE);
        }
    }
    dkr_fx_back_off(m, out, m->attempts);
}

static void
in_find(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER && ev->outcome == DKR_OK && ev->found->is_ours) {
        note_found(m, ev->found);
        dkr_move(m, out, DKR_REMOVE);
    } else if (ev->type == DKR_EV_ANSWER &&
               (ev->outcome == DKR_OK || is_refused_with(ev, 404))) {
        /* The engine never carried out the create call, or the name belongs to a
         * container that is not ours. Either way there is nothing to remove. */
        finish(m, out);
    } else if (ev->type == DKR_EV_ANSWER) {
        removal_trouble(m, ev, out);
    }
}

static void
in_remove(struct dkr_machine *m, const struct dkr_event *ev, struct dkr_effects *out)
{
    if (ev->type == DKR_EV_ANSWER && is_removed(ev)) {
        finish(m, out);
    } else if (ev->type == DKR_EV_ANSWER) {
        removal_trouble(m, ev, out);
    }
}

/* Apply the part of an event that is the same in every state. */
static void note_event(struct dkr_machine *m, const struct dkr_event *ev)
{
    switch (ev->type) {
    case DKR_EV_ANSWER:
        /* The driver reports no answer to a cancelled call, so this answer belongs to the
         * present call. */
        assert(m->call_pending);
        m->call_pending = false;
        break;
    case DKR_EV_TIMER:
        assert(m->timer_armed);
        m->timer_armed = false;
        break;
    case DKR_EV_WAITED:
        assert(m->wait_pending);
        m->wait_pending = false;
        m->has_wait_code = ev->outcome == DKR_OK;
        m->wait_code = ev->code;
        m->wait_failures = ev->outcome == DKR_OK ? 0 : m->wait_failures + 1;
        break;
    case DKR_EV_DESTROY:
        m->owes_destroyed = true;
        /* In these states the container may run. So its end is reported as caused by the
         * destroy. */
        m->was_killed = m->was_killed || m->state == DKR_RUNNING ||
                        m->state == DKR_EXAMINE || m->state == DKR_ADOPT;
        m->is_destroying = true;
        break;
    case DKR_EV_KILL_SENT:
        m->was_killed = true;
        break;
    case DKR_EV_LAUNCH:
    case DKR_EV_RECOVER:
    case DKR_EV_HINT:
    case DKR_EV_LOGS_DONE:
        break;
    }
}

typedef void (*state_cb)(struct dkr_machine *m,
                         const struct dkr_event *ev,
                         struct dkr_effects *out);

void dkr_machine_step(struct dkr_machine *m,
                      const struct dkr_event *ev,
                      struct dkr_effects *out)
{
    static const state_cb handlers[DKR_STATE_COUNT] = {
        [DKR_NEW] = in_new,         [DKR_ADOPT] = in_adopt,
        [DKR_IMAGE] = in_image,     [DKR_CREATE] = in_create,
        [DKR_CLASH] = in_clash,     [DKR_CLEAR] = in_clear,
        [DKR_START] = in_start,     [DKR_LOOK] = in_look,
        [DKR_RUNNING] = in_running, [DKR_EXAMINE] = in_examine,
        [DKR_KILLING] = in_killing, [DKR_DRAIN] = in_drain,
        [DKR_EXITED] = in_exited,   [DKR_FIND] = in_find,
        [DKR_REMOVE] = in_remove,   [DKR_HOOKS] = in_hooks,
    };
    /* DKR_KILLING and DKR_DRAIN use the timer as a time limit. In all other states, the
     * timer ends a back-off, and the state's call is repeated. */
    bool has_own_timer = m->state == DKR_KILLING || m->state == DKR_DRAIN;
    out->count = 0;
    note_event(m, ev);
    if (ev->type == DKR_EV_TIMER && !has_own_timer) {
        dkr_act(m, out);
    } else if (handlers[m->state] != NULL) {
        handlers[m->state](m, ev, out);
    }
}

void dkr_machine_init(struct dkr_machine *m, bool force_pull)
{
    *m = (struct dkr_machine){.state = DKR_NEW, .force_pull = force_pull};
}

bool dkr_machine_can_be_signalled(const struct dkr_machine *m)
{
    /* In the states before DKR_LOOK, the engine has not confirmed that the container
     * runs. In the states after DKR_KILLING, the container has ended or is being
     * removed. */
    return m->state == DKR_LOOK || m->state == DKR_RUNNING || m->state == DKR_EXAMINE ||
           m->state == DKR_KILLING;
}

int dkr_machine_check(const struct dkr_machine *m, struct mu_error *err)
{
    bool is_quiet = m->state == DKR_EXITED || m->state == DKR_GONE;

    if (is_quiet && (m->call_pending || m->timer_armed || m->wait_pending)) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "the container has ended, but a call, a timer or the long poll is under way");
    }
    if (m->state == DKR_GONE && (m->owes_launched || m->owes_recovered || m->owes_exit ||
                                 m->owes_destroyed || m->logs_open)) {
        return mu_fail(
            err, MU_E_CONFLICT,
            "the container is gone, but a callback is missing or its log stream is open");
    }
    if (m->state == DKR_RUNNING && !m->wait_pending && !m->timer_armed) {
        return mu_fail(err, MU_E_CONFLICT,
                       "the container runs, but nothing waits for its end");
    }
    bool is_busy = m->state != DKR_NEW && m->state != DKR_RUNNING && !is_quiet;
    if (is_busy && !m->call_pending && !m->timer_armed) {
        return mu_fail(err, MU_E_CONFLICT,
                       "the container waits for a call or a timer, but there is none");
    }
    if (m->call_pending && m->timer_armed) {
        return mu_fail(err, MU_E_CONFLICT,
                       "a call and a back-off are under way at the same time");
    }
    return 0;
}
