/* The open calls of facts.h, for a containerizer that offers that interface.
 *
 * The callers poll, so a long pull keeps no request open, and survives a change of the
 * leading master. Equal calls share one question. A question ends when a caller takes its
 * answer, or when nobody has asked for a while. Loop thread only. */
#ifndef PLUG_IMAGES_QUESTIONS_H
#define PLUG_IMAGES_QUESTIONS_H

#include <muster/buf.h>
#include <muster/host.h>

struct plug_question;

struct plug_question_ask {
    const char *image;
    const char *docker_config; /* the project's credentials; NULL: none */
    bool may_pull, must_pull;
};

/* How the containerizer finds an answer. */
struct plug_question_calls {
    /* Returns the state of the work, which later calls plug_question_answer() once. `ask`
     * lives as long as the work. */
    void *(*begin)(void *instance,
                   struct plug_question *q,
                   const struct plug_question_ask *ask);
    /* Cancel the work if it still runs, and free it. */
    void (*end)(void *work);
    /* Describe a running pull. Returns a negative code if there is none. */
    int (*progress)(const void *work, struct mu_buf *out);
};

struct plug_questions { /* the owner sets the first three members */
    const struct mu_host *host;
    const struct plug_question_calls *calls;
    void *instance;
    struct plug_question *first;
};

/* The result is that of ask() in struct plug_facts_calls. */
int plug_questions_pose(struct plug_questions *all,
                        const struct plug_question_ask *ask,
                        struct mu_buf *out);
/* `text` is the JSON of the facts, or the phrase of an error. It is copied. */
void plug_question_answer(struct plug_question *q, int status, const char *text);
/* End all questions. */
void plug_questions_stop(struct plug_questions *all);

#endif
