/* The work that the Paxos machine gives to the driver after a step. The code does no
 * I/O. */
#ifndef PAXOS_EFFECTS_H
#define PAXOS_EFFECTS_H

#include <muster/buf.h>

struct paxos;

/* Encoded entries of the journal. A zeroed struct is empty. */
struct paxos_entries {
    struct mu_buf *v;
    size_t count, cap;
};
/* Add an entry, which the caller initialises. */
struct mu_buf *paxos_entries_add(struct paxos_entries *list);
/* Move all entries of `from` to the end of `to`. */
void paxos_entries_move(struct paxos_entries *to, struct paxos_entries *from);
void paxos_entries_release(struct paxos_entries *list);

/* The comments name the members of struct paxos_effect that the effect uses. */
enum paxos_effect_type {
    /* peer, bytes: send the bytes to the peer. */
    PAXOS_FX_SEND = 1,
    /* bytes: append them to the journal. */
    PAXOS_FX_STORE,
    /* entries, is_needed: replace the whole journal by the entries, which the driver may
     * take. If is_needed is false, the old journal remains valid, so the driver reports
     * a failed rewrite as a success. Otherwise no later STORE may reach the old
     * journal. */
    PAXOS_FX_REWRITE,
    /* token, status, text: with status 0 this replica leads, and its map is complete.
     * Otherwise the text says why it does not lead. */
    PAXOS_FX_LED,
    /* token, status: 0, MU_E_FENCED, MU_E_UNKNOWN_OUTCOME or another error. */
    PAXOS_FX_DONE,
    /* Another coordinator leads. The machine emits this effect only after a PAXOS_FX_LED
     * with status 0. */
    PAXOS_FX_FENCED,
    /* level (enum mu_log_level), text, bytes: `text` is the whole log line. `bytes`
     * contains only the key=value pairs of the line, as a format string for host->log
     * that takes no arguments. Each pair begins with a blank, and each % is doubled, as
     * in `error="100%% full"`. */
    PAXOS_FX_LOG,
};

struct paxos_effect {
    uint32_t type;
    uint64_t peer, token;
    int status, level;
    bool is_needed;
    struct mu_buf bytes;
    struct paxos_entries entries;
    char *text;
};

struct paxos_effects { /* a zeroed struct is empty */
    struct paxos_effect *v;
    size_t count, cap;
};
void paxos_effects_release(struct paxos_effects *fx);

/* Add an effect to the current step. The caller fills in the rest of it. */
struct paxos_effect *paxos_emit(struct paxos *p, enum paxos_effect_type type);
/* Add a log line. fmt is "message" or "message: key=%s other=%u". The message is constant
 * and has no '='. If key=value pairs follow, the message must not contain ": " either.
 * Each value is one printf conversion. */
void paxos_log(struct paxos *p, int level, const char *fmt, ...) MU_PRINTF(3, 4);

#endif
