/* Clients, and the command line. See world.h.
 *
 *     paxos_sim --seed N [--trace]
 *     paxos_sim --seeds A..B [--once | --hashes]
 *     paxos_sim --ensembles[=MISTAKE] --seed... | --seeds...
 *
 * Without --once each seed runs twice, and both runs must have the same hash.
 * --hashes runs each seed once and prints its hashes, to compare two versions of the
 * code. --ensembles runs ensembles.c. With a mistake, the exit status is 0 only if a seed
 * fails because of that mistake.
 */
#include <inttypes.h>
#include <string.h>

#include "lib/stride.h"
#include "replicated_log/map/codec.h"
#include "world.h"

static const struct variant {
    const char *option;
    enum mistake mistake;
    const char *failure; /* a part of the failure that the mistake must cause */
} variants[] = {
    {"--ensembles", MISTAKE_NONE, NULL},
    {"--ensembles=own-epoch", MISTAKE_OWN_EPOCH, "writes after its successor"},
    {"--ensembles=no-check", MISTAKE_NO_CHECK, "its own successor"},
    {"--ensembles=no-patience", MISTAKE_NO_PATIENCE, "the leader still changes"},
};
static const struct variant *variant; /* NULL: the runs have no ensembles */
static bool has_seats;

/* ---- clients ---- */

void client_led(struct world *w, size_t k, int status)
{
    struct node *n = &w->nodes[k];
    world_note(w, "%zu: leading with epoch %" PRIu64 ": %d, at %" PRIu64, k, n->epoch,
               status, n->p->committed);
    if (w->ensemble_count > 0) {
        ensembles_led(w, k, status);
    }
    if (status != 0) {
        return;
    }
    n->led = true;
    w->reigns_led++;
    check_led(w, k);
    const struct reign r = {n->epoch, n->p->committed, n->term};
    MU_VEC_PUSH(&w->reigns, r);
}

void client_lost(struct world *w, size_t k)
{
    world_note(w, "%zu leads no more", k);
    w->nodes[k].led = false;
    ensembles_lost(w, k);
}

void client_done(struct world *w, uint64_t token, int status)
{
    struct token *t = &w->tokens.v[token - 1];
    world_note(w, "batch %" PRIu64 ": %d", token, status);
    if (t->acked || t->refused) {
        world_fail(w, "batch %" PRIu64 " is answered twice", token);
    }
    if (status == 0) {
        t->acked = true;
        w->acked++;
        check_acked(w, token);
    } else if (status == MU_E_FENCED) {
        /* The leader has not sent this batch to any replica, so the log must never
         * contain the batch. */
        t->refused = true;
        w->refused++;
        if (t->position != 0) {
            world_fail(w, "batch %" PRIu64 " is refused, although it was chosen", token);
        }
    } else {
        w->unknown++;
    }
}

static void append(struct world *w, size_t k)
{
    struct node *n = &w->nodes[k];
    const struct token fresh = {.epoch = n->epoch, .after = w->highest_acked};
    MU_VEC_PUSH(&w->tokens, fresh);
    uint64_t token = w->tokens.count;
    char key[16];
    uint64_t value[8] = {token};
    (void)snprintf(key, sizeof(key), "k%u", (unsigned)world_rand(w, 0, KEYS - 1));
    const struct mu_registry_op put = {key, value, world_rand(w, 8, sizeof(value))};
    struct mu_buf b;
    mu_buf_init(&b, 4096);
    bool deletes = world_rand(w, 0, 3) == 0;
    rlog_encode_batch_head(&b, n->epoch, deletes ? 2 : 1);
    rlog_encode_op(&b, &put);
    if (deletes) {
        (void)snprintf(key, sizeof(key), "k%u", (unsigned)world_rand(w, 0, KEYS - 1));
        rlog_encode_op(&b, &(struct mu_registry_op){.key = key});
    }
    struct paxos_event ev = {
        .type = PAXOS_EV_APPEND, .data = mu_buf_str(&b), .len = b.len, .token = token};
    world_step(w, k, &ev);
    mu_buf_release(&b);
}

static void on_client(struct world *w, struct event *e)
{
    (void)e;
    if (w->faults_over && w->now_ms > FAULTS_END_MS + 60000) {
        return;
    }
    world_later(w, world_rand(w, 5, 1000), on_client);
    for (size_t k = 0; k < w->count; k++) {
        uint64_t burst = world_rand(w, 0, 9) == 0 ? world_rand(w, 2, 60) : 1;
        for (uint64_t i = 0; i < burst && w->nodes[k].led && !w->failed; i++) {
            append(w, k);
        }
    }
}

/* ---- a run ---- */

static void run(struct world *w, uint64_t seed, bool trace)
{
    /* The first row is for logs that keep their size, and the second row is for logs that
     * change their size. */
    static const size_t sizes[][5] = {{1, 3, 3, 3, 5}, {1, 1, 1, 3, 5}};
    bool resizes = seed % 5 == 0 && variant == NULL && !has_seats;
    /* This first call only seeds the generator, which then chooses the size. */
    world_init(w, seed, 3, 0);
    size_t members = sizes[resizes][world_rand(w, 0, MU_COUNT_OF(sizes[0]) - 1)];
    bool has_spare = members > 1 && world_rand(w, 0, 1) == 0 && !resizes &&
                     variant == NULL && !has_seats;
    bool from_the_start = world_rand(w, 0, 5) == 0;
    uint64_t keep = w->prng.s[0];
    members = has_seats ? 3 : members;
    world_init(w, seed, members, resizes || has_seats ? NODES_MAX - members : has_spare);
    w->has_spare = has_spare;
    w->trace = trace;
    mu_prng_seed(&w->prng, keep);
    faults_begin(w);
    if (variant != NULL) {
        w->mistake = variant->mistake;
        ensembles_begin(w);
    }
    if (has_seats) {
        seats_begin(w);
    }
    for (size_t k = 0; k < members; k++) {
        world_start(w, k);
    }
    if (has_spare) {
        faults_spare(w, from_the_start);
    }
    if (resizes) {
        sizes_begin(w);
    }
    world_later(w, 1000, on_client);
    world_run_until(w, FAULTS_END_MS);
    if (!w->failed) {
        faults_end(w);
        world_run_until(w, CONVERGED_MS);
    }
    if (!w->failed) {
        check_end(w);
    }
    if (!w->failed && w->members > 1 && seed % 8 == 0 && variant == NULL && !has_seats) {
        size_t reigns = w->reigns.count, acked = w->acked;
        w->disasters++;
        faults_disaster(w);
        world_run_until(w, DISASTER_MS);
        check_disaster(w, reigns, acked);
    }
}

static int fail_run(const struct world *w)
{
    printf("seed %" PRIu64 " FAILED at %.3f s after %" PRIu64
           " events: %s\nrepeat with: paxos_sim %s%s--seed %" PRIu64 " --trace\n",
           w->seed, (double)w->now_ms / 1000.0, w->events, w->failure,
           variant != NULL ? variant->option
           : has_seats     ? "--seats"
                           : "",
           variant != NULL || has_seats ? " " : "", w->seed);
    return 1;
}

/* Return 0 if a seed finds the mistake of the variant. */
static int find_mistake(uint64_t from, uint64_t to)
{
    static struct world w;
    for (uint64_t seed = from; seed <= to; seed++) {
        run(&w, seed, false);
        bool is_found = w.failed && strstr(w.failure, variant->failure) != NULL;
        world_release(&w);
        if (is_found) {
            printf("seed %" PRIu64 " finds the mistake: %s\n", seed, w.failure);
            return 0;
        }
    }
    printf("no seed finds the mistake\n");
    return 1;
}

/* Print two hashes for each seed. The first hash covers the trace. The second hash covers
 * all messages and all entries of the journals, in their order. */
static int print_hashes(uint64_t from, uint64_t to)
{
    static struct world w;
    for (uint64_t seed = from; seed <= to; seed++) {
        run(&w, seed, false);
        if (w.failed) {
            return fail_run(&w);
        }
        printf("%" PRIu64 " %016" PRIx64 " %016" PRIx64 "\n", seed, w.hash, w.output);
        world_release(&w);
    }
    return 0;
}

static int run_many(uint64_t from, uint64_t to, bool once)
{
    static struct world w;
    uint64_t events = 0, acked = 0, refused = 0, unknown = 0, crashes = 0, reigns = 0,
             disks = 0, cuts = 0, maps = 0, members = 0, torn = 0, damaged = 0, anew = 0,
             disasters = 0, resized = 0, raises = 0;
    for (uint64_t seed = from; seed <= to; seed++) {
        uint64_t hash = 0;
        for (int turn = 0; turn < (once ? 1 : 2); turn++) {
            run(&w, seed, false);
            if (!w.failed && turn == 1 && w.hash != hash) {
                world_fail(&w, "two runs of the same seed differ");
            }
            if (w.failed) {
                return fail_run(&w);
            }
            hash = w.hash;
            events += w.events;
            acked += w.acked;
            refused += w.refused;
            unknown += w.unknown;
            crashes += w.crashes;
            reigns += w.reigns_led;
            disks += w.disks_lost;
            cuts += w.cuts;
            maps += w.snapshots;
            members += w.members_written;
            torn += w.torn;
            damaged += w.refused_disks;
            anew += w.restarts_from_nothing;
            disasters += w.disasters;
            resized += w.resized;
            raises += w.raises;
            world_release(&w);
        }
    }
    printf("seeds %" PRIu64 "..%" PRIu64 " passed%s: %" PRIu64 " events, %" PRIu64
           " acknowledged batches, %" PRIu64 " refused, %" PRIu64
           " with unknown outcome, %" PRIu64 " leaderships, %" PRIu64 " crashes, %" PRIu64
           " cuts, %" PRIu64 " disks lost, %" PRIu64 " of them damaged, %" PRIu64
           " torn writes, %" PRIu64 " maps taken over, %" PRIu64
           " steps with new members, %" PRIu64 " logs that could not begin, %" PRIu64
           " quorums of disks lost, %" PRIu64
           " changes of the number of masters, %" PRIu64 " raises of the epochs\n",
           from, to, once ? "" : ", each twice", events, acked, refused, unknown, reigns,
           crashes, cuts, disks, damaged, torn, maps, members, anew, disasters, resized,
           raises);
    return 0;
}

int main(int argc, char **argv)
{
    uint64_t from, to;
    for (size_t i = 0; i < MU_COUNT_OF(variants) && argc > 1; i++) {
        variant = strcmp(argv[1], variants[i].option) == 0 ? &variants[i] : variant;
    }
    has_seats = argc > 1 && strcmp(argv[1], "--seats") == 0;
    argc -= variant != NULL || has_seats;
    argv += variant != NULL || has_seats;
    if (argc >= 3 && strcmp(argv[1], "--seeds") == 0 &&
        sscanf(argv[2], "%" SCNu64 "..%" SCNu64, &from, &to) == 2) {
        if (variant != NULL && variant->failure != NULL) {
            return find_mistake(from, to);
        }
        if (argc > 3 && strcmp(argv[3], "--hashes") == 0) {
            return print_hashes(from, to);
        }
        if (to >= from + 40) { /* short ranges stay whole, as in tests/sim */
            to = from + test_rounds(to - from + 1) - 1;
        }
        return run_many(from, to, argc > 3 && strcmp(argv[3], "--once") == 0);
    }
    if (argc >= 3 && strcmp(argv[1], "--seed") == 0 &&
        sscanf(argv[2], "%" SCNu64, &from) == 1) {
        static struct world w;
        run(&w, from, argc > 3 && strcmp(argv[3], "--trace") == 0);
        int rc = w.failed ? fail_run(&w) : 0;
        printf("%" PRIu64 " events, hash %016" PRIx64 "\n", w.events, w.hash);
        world_release(&w);
        return rc;
    }
    fprintf(stderr,
            "usage: paxos_sim [--ensembles[=MISTAKE] | --seats] --seed N [--trace] | "
            "--seeds A..B [--once | --hashes]\n");
    return 2;
}
