/* See exec.h. With a terminal, all keys go to the program, Ctrl-C included. */
#include "cli/commands/exec.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include <muster/error.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/task_ids.h"
#include "cli/connection/upgrade.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "os/beyond_posix.h"

enum {
    INPUT_PIECE = 4096,
    /* Do not read more input while this many bytes wait to be sent. */
    WAITING_MAX = 4 * CLI_FRAME_MAX,
    SIGNALLED = 128 /* a shell adds this to the number of the signal */
};

struct exec {
    struct cli_session *s;
    struct cli_upgraded u;
    const char *const *words; /* NULL: the user's arguments */
    bool has_terminal;
    bool is_attached; /* to the task's own command, which a signal does not kill */
    bool is_raw;
    struct termios before; /* the terminal's settings, to restore */
    bool is_input_over;
    bool is_killed;
    bool has_ended;
    int status;
};

/* ---- the terminal ---- */

/* In raw mode the terminal passes on each key at once, and the program's own terminal
 * echoes it. */
static void make_raw(struct exec *e)
{
    if (e->has_terminal && tcgetattr(STDIN_FILENO, &e->before) == 0) {
        struct termios raw = e->before;
        os_terminal_make_raw(&raw);
        e->is_raw = tcsetattr(STDIN_FILENO, TCSANOW, &raw) == 0;
    }
}

static void restore(struct exec *e)
{
    if (e->is_raw) {
        /* TCSADRAIN waits until the terminal has printed the program's last output, which
         * needs the raw mode. */
        (void)tcsetattr(STDIN_FILENO, TCSADRAIN,
                        &e->before); /* the terminal may be gone */
        e->is_raw = false;
    }
}

static struct winsize window(void)
{
    struct winsize size = {.ws_row = 24, .ws_col = 80};
    (void)os_terminal_size(STDIN_FILENO, &size); /* on failure, keep the default */
    return size;
}

/* ---- frames ---- */

static void on_end(struct exec *e, const struct cli_frame *f)
{
    json_t *end = json_loadb(f->data, f->len, 0, NULL);
    const char *message = cli_text(end, "message");
    int number = (int)cli_integer(end, "signal");
    e->has_ended = true;
    e->status = number > 0 ? SIGNALLED + number : (int)cli_integer(end, "status");
    /* Like a shell, print a message only if the program could not run. */
    if (e->status == CLI_NOT_RUN && message[0] != '\0') {
        restore(e);
        cli_error(e->s, "%s", message);
    }
    json_decref(end);
}

static int take_frames(struct exec *e)
{
    struct cli_frame f;
    int size = 0;
    while (!e->has_ended && (size = cli_frame_read(&e->u.in, &f)) > 0) {
        if (f.type == CLI_FRAME_STDOUT) {
            cli_write(e->s, f.data, f.len);
        } else if (f.type == CLI_FRAME_STDERR) {
            (void)cli_screen_write(&e->s->err, f.data, f.len); /* errors do not matter */
        } else if (f.type == CLI_FRAME_END) {
            on_end(e, &f);
        }
        mu_buf_consume(&e->u.in, (size_t)size);
    }
    return size < 0 ? size : 0;
}

static void read_input(struct exec *e)
{
    char data[INPUT_PIECE];
    ssize_t n = read(STDIN_FILENO, data, sizeof(data));
    if (n > 0) {
        cli_frame_write(&e->u.out, CLI_FRAME_STDIN, data, (size_t)n);
    } else if (n == 0 || (errno != EINTR && errno != EAGAIN)) {
        /* An empty frame ends the program's input. Do this after an error as well, for
         * example if the terminal is gone. */
        cli_frame_write(&e->u.out, CLI_FRAME_STDIN, "", 0);
        e->is_input_over = true;
    }
}

static void send_window_size(struct exec *e)
{
    struct winsize size = window();
    cli_frame_write_size(&e->u.out, size.ws_row, size.ws_col);
}

/* Return false if the command must end at once. */
static bool take_signal(struct exec *e)
{
    int number = cli_interrupt_take(&e->s->interrupt);
    if (number == SIGWINCH) {
        /* Programs such as editors draw for the size of their terminal, so that size must
         * match the user's window. */
        send_window_size(e);
    } else if (number != 0 && e->is_attached) {
        return false;
    } else if (number != 0) {
        /* After a second signal, do not wait for the program. Do not wait either if input
         * is still unsent, because the kill frame would be stuck behind that input. The
         * program is killed anyway when the connection ends. */
        if (e->is_killed || e->u.out.len > 0) {
            e->status = SIGNALLED + number;
            return false;
        }
        cli_frame_write(&e->u.out, CLI_FRAME_KILL, "", 0);
        e->is_killed = true;
    }
    return true;
}

static int run(struct exec *e)
{
    while (!e->has_ended) {
        bool is_broken = cli_upgrade_move(&e->u) < 0;
        /* Agents refuse unknown frames, so the unchanged size serves as the keepalive. */
        if (cli_upgrade_needs_keepalive(&e->u)) {
            send_window_size(e);
        }
        /* Take the frames before checking is_over, because the last frames can arrive
         * together with the end of the connection. */
        if (take_frames(e) < 0 || ((is_broken || e->u.is_over) && !e->has_ended)) {
            restore(e);
            cli_error(e->s, "The connection to the process was lost.");
            return CLI_NOT_RUN;
        }
        if (e->has_ended || e->s->is_output_lost) {
            break;
        }
        /* A program that reads slowly must slow down the sender, and not fill the
         * memory here. */
        bool reads = !e->is_input_over && e->u.out.len < WAITING_MAX;
        struct pollfd p[] = {
            {.fd = e->u.fd, .events = (short)(POLLIN | (e->u.out.len > 0 ? POLLOUT : 0))},
            {.fd = e->s->interrupt.fd, .events = POLLIN},
            {.fd = reads ? STDIN_FILENO : -1, .events = POLLIN},
        };
        /* poll() does not notice that the master's host has vanished. So it has a
         * timeout, which lets cli_upgrade_move() check the host regularly. */
        if (poll(p, MU_COUNT_OF(p), CLI_UPGRADE_TURN_MS) > 0) {
            if (p[1].revents != 0 && !take_signal(e)) {
                break;
            }
            if (p[2].revents != 0) {
                read_input(e);
            }
        }
    }
    return e->status;
}

/* ---- the request ---- */

static char *make_path(const struct exec *e, const char *task, const char *more)
{
    struct mu_buf path;
    mu_buf_init(&path, (size_t)1024 * 1024);
    mu_auto_free char *id = cli_encode(task);
    (void)mu_buf_printf(&path, "/muster/tasks/%s/%s?stdin=true&tty=%s%s", id,
                        e->is_attached    ? "attach"
                        : more[0] != '\0' ? "enter"
                                          : "exec",
                        e->has_terminal ? "true" : "false", more);
    if (e->has_terminal) {
        struct winsize size = window();
        (void)mu_buf_printf(&path, "&rows=%u&columns=%u", size.ws_row, size.ws_col);
    }
    if (e->is_attached) {
        return mu_buf_take(&path);
    }
    for (const char *const *word = e->words; word != NULL && *word != NULL; word++) {
        mu_auto_free char *arg = cli_encode(*word);
        (void)mu_buf_printf(&path, "&arg=%s", arg);
    }
    if (e->words != NULL) {
        return mu_buf_take(&path);
    }
    /* Without a command, start a shell. */
    if (e->s->args.words.count == 1) {
        (void)mu_buf_puts(&path, "&arg=sh");
    }
    /* Each word is a parameter of its own, so no shell on the way can change it. */
    for (size_t i = 1; i < e->s->args.words.count; i++) {
        mu_auto_free char *arg = cli_encode(e->s->args.words.v[i]);
        (void)mu_buf_printf(&path, "&arg=%s", arg);
    }
    return mu_buf_take(&path);
}

/* If the input or the output is a pipe, the program gets no terminal by default. A
 * terminal would change the bytes, for example the line breaks. */
bool cli_exec_wants_terminal(const struct cli_session *s)
{
    if (cli_has(&s->args, CLI_NO_TTY) || cli_has(&s->args, VERB_EXEC_DETACH)) {
        return false;
    }
    return isatty(STDIN_FILENO) == 1 &&
           (s->out.is_terminal || cli_has(&s->args, CLI_TTY));
}

int cli_task_exec(struct cli_session *s)
{
    mu_auto_free char *task = NULL;
    /* For a complete task id, cli_find_any_task() sends no request, so no address has
     * been tried yet. cli_upgrade_open() tries only one address, so first find an address
     * that answers. */
    if (cli_find_any_task(s, s->args.words.v[0], &task) != CLI_DONE ||
        cli_find_master(s) != CLI_DONE) {
        return CLI_NOT_RUN;
    }
    return cli_exec_in_task(s, task, "");
}

enum cli_attach_end
cli_exec_attach(struct cli_session *s, const char *task, const uint64_t key[2])
{
    struct exec e = {
        .s = s, .has_terminal = cli_exec_wants_terminal(s), .is_attached = true};
    mu_auto_free char *more =
        mu_xasprintf("&key0=%" PRIu64 "&key1=%" PRIu64, key[0], key[1]);
    mu_auto_free char *path = make_path(&e, task, more);
    struct mu_error err;
    enum cli_attach_end end = CLI_ATTACH_EARLY;
    int opened = cli_upgrade_open(s->client, path, "muster-exec", &e.u, &err);
    if (opened == 0) {
        make_raw(&e);
        int status = run(&e);
        restore(&e);
        end = s->interrupt.caught != 0 ? CLI_ATTACH_LEFT
              : status == 0            ? CLI_ATTACH_WHOLE
                                       : CLI_ATTACH_BROKEN;
    } else if (opened == MU_E_INVALID) {
        cli_error(s, "%s", err.text);
        end = CLI_ATTACH_BROKEN;
    }
    cli_upgrade_close(&e.u);
    return end;
}

static int open_and_run(struct exec e, const char *task, const char *more)
{
    static const int signals[] = {SIGWINCH, SIGINT, SIGTERM, SIGHUP, 0};
    struct cli_session *s = e.s;
    mu_auto_free char *path = make_path(&e, task, more);
    struct mu_error err;
    int opened = cli_upgrade_open(s->client, path, "muster-exec", &e.u, &err);
    if (opened < 0) {
        cli_error(s, "%s", err.text);
        cli_upgrade_close(&e.u);
        return s->wishes != NULL ? CLI_FAILED : CLI_NOT_RUN;
    }
    /* Catch the signals before the terminal changes. Otherwise one of them could end this
     * process and leave the user's shell in raw mode. */
    cli_interrupt_open(&s->interrupt, signals);
    make_raw(&e);
    int status = run(&e);
    restore(&e);
    cli_interrupt_close(&s->interrupt);
    cli_upgrade_close(&e.u);
    return status;
}

int cli_exec_in_task(struct cli_session *s, const char *task, const char *more)
{
    const struct exec e = {.s = s,
                           .has_terminal = cli_exec_wants_terminal(s),
                           .is_input_over = cli_has(&s->args, VERB_EXEC_DETACH)};
    return open_and_run(e, task, more);
}

int cli_exec_words(struct cli_session *s, const char *task, const char *const *words)
{
    return open_and_run((struct exec){.s = s, .words = words, .is_input_over = true},
                        task, "");
}

/* ---- frames ---- */

void cli_frame_write(struct mu_buf *out, uint8_t type, const char *data, size_t len)
{
    MU_PRE(len <= CLI_FRAME_MAX);
    const char head[CLI_FRAME_HEAD] = {(char)type, (char)(len >> 24), (char)(len >> 16),
                                       (char)(len >> 8), (char)len};
    (void)mu_buf_append(out, head, sizeof(head));
    (void)mu_buf_append(out, data, len);
}

void cli_frame_write_size(struct mu_buf *out, uint16_t rows, uint16_t columns)
{
    const char data[] = {(char)(rows >> 8), (char)rows, (char)(columns >> 8),
                         (char)columns};
    cli_frame_write(out, CLI_FRAME_SIZE, data, sizeof(data));
}

int cli_frame_read(const struct mu_buf *in, struct cli_frame *out)
{
    /* Frames arrive in pieces, like all bytes of a TCP connection. */
    if (in->len < CLI_FRAME_HEAD) {
        return 0;
    }
    const unsigned char *head = (const unsigned char *)in->data;
    size_t len =
        (size_t)head[1] << 24 | (size_t)head[2] << 16 | (size_t)head[3] << 8 | head[4];
    /* Check the length before the data has arrived. Otherwise a wrong length would make
     * the caller wait for bytes that are never sent. */
    if (len > CLI_FRAME_MAX) {
        return MU_E_PROTOCOL;
    }
    if (in->len < CLI_FRAME_HEAD + len) {
        return 0;
    }
    *out = (struct cli_frame){
        .type = head[0], .data = in->data + CLI_FRAME_HEAD, .len = len};
    return (int)(CLI_FRAME_HEAD + len);
}
