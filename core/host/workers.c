/* See workers.h.
 *
 * The mutex protects the lists and the two counts of threads. A thread that ends puts
 * itself on the list `ended`, and the loop thread joins it. So all threads have ended
 * when workers_close() has finished.
 */
#include "host/workers.h"

#include <malloc.h>
#include <stdlib.h>
#include <sys/resource.h>

#include <uv.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/list.h"

#define IDLE_NS (10ull * 1000 * 1000 * 1000)

struct job {
    struct mu_list link;
    mu_cb work, done;
    void *arg;
};

struct thread {
    struct mu_list link;
    struct workers *of;
    uv_thread_t id;
};

struct workers {
    uv_async_t news; /* there are items in `done` or `ended` */
    uv_mutex_t lock;
    uv_cond_t wake;
    struct mu_list waiting, done; /* jobs */
    struct mu_list ended;         /* threads to join */
    size_t threads, idle;
    size_t waiting_count;
    bool is_closing;
    size_t busy; /* used by the loop only: jobs whose done() was not called yet */
    mu_cb closed_cb;
    void *closed_arg;
};

/* Wait for a job. NULL: the thread must end. The caller holds the lock. */
static struct job *next_job(struct workers *w)
{
    int rc = 0;
    w->idle++;
    while (mu_list_empty(&w->waiting) && !w->is_closing && rc == 0) {
        rc = uv_cond_timedwait(&w->wake, &w->lock, IDLE_NS);
    }
    w->idle--;
    struct mu_list *node = mu_list_pop(&w->waiting);
    if (node == NULL) {
        return NULL;
    }
    w->waiting_count--;
    return mu_list_entry(node, struct job, link);
}

static void run_thread(void *arg)
{
    struct thread *t = arg;
    struct workers *w = t->of;
    uv_mutex_lock(&w->lock);
    for (struct job *j; (j = next_job(w)) != NULL;) {
        uv_mutex_unlock(&w->lock);
        j->work(j->arg);
        uv_mutex_lock(&w->lock);
        mu_list_append(&w->done, &j->link);
        (void)uv_async_send(&w->news); /* cannot fail for a uv_async handle */
    }
    w->threads--;
    mu_list_append(&w->ended, &t->link);
    (void)uv_async_send(&w->news);
    uv_mutex_unlock(&w->lock); /* the loop joins this thread before it frees w */
}

static void on_closed(uv_handle_t *handle)
{
    struct workers *w = handle->data;
    mu_cb cb = w->closed_cb;
    void *arg = w->closed_arg;
    uv_cond_destroy(&w->wake);
    uv_mutex_destroy(&w->lock);
    free(w);
    cb(arg);
}

static void maybe_closed(struct workers *w)
{
    uv_mutex_lock(&w->lock);
    bool is_over = w->is_closing && w->threads == 0 && mu_list_empty(&w->ended);
    uv_mutex_unlock(&w->lock);
    if (is_over && !uv_is_closing((uv_handle_t *)&w->news)) {
        uv_close((uv_handle_t *)&w->news, on_closed);
    }
}

static void on_news(uv_async_t *news)
{
    struct workers *w = news->data;
    struct mu_list done, ended;
    mu_list_init(&done);
    mu_list_init(&ended);
    uv_mutex_lock(&w->lock);
    mu_list_splice(&done, &w->done);
    mu_list_splice(&ended, &w->ended);
    uv_mutex_unlock(&w->lock);
    struct mu_list *node;
    while ((node = mu_list_pop(&ended)) != NULL) {
        struct thread *t = mu_list_entry(node, struct thread, link);
        (void)uv_thread_join(&t->id); /* it exists, and only this function joins it */
        free(t);
    }
    while ((node = mu_list_pop(&done)) != NULL) {
        struct job *j = mu_list_entry(node, struct job, link);
        mu_cb cb = j->done;
        void *arg = j->arg;
        free(j);
        if (--w->busy == 0) {
            /* idle threads must not keep the loop running */
            uv_unref((uv_handle_t *)news);
        }
        cb(arg); /* this may close w, which is freed in a later loop iteration */
    }
    maybe_closed(w);
}

int workers_open(uv_loop_t *loop, struct workers **out)
{
    /* glibc would reserve 64 MiB of a limited address space for each thread's heap. */
    struct rlimit space;
    if (getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY) {
        (void)mallopt(M_ARENA_MAX, 1); /* NOLINT(concurrency-mt-unsafe): no thread yet */
    }
    struct workers *w = MU_NEW(struct workers);
    int rc = uv_async_init(loop, &w->news, on_news);
    if (rc < 0) {
        free(w);
        return rc;
    }
    /* These two fail only for lack of memory. */
    rc = uv_mutex_init(&w->lock);
    MU_ASSERT(rc == 0);
    rc = uv_cond_init(&w->wake);
    MU_ASSERT(rc == 0);
    w->news.data = w;
    uv_unref((uv_handle_t *)&w->news);
    mu_list_init(&w->waiting);
    mu_list_init(&w->done);
    mu_list_init(&w->ended);
    *out = w;
    return 0;
}

/* Start another thread if there are fewer idle threads than waiting jobs. The caller
 * holds the lock. */
static int add_thread(struct workers *w)
{
    if (w->idle >= w->waiting_count || w->threads >= WORKERS_MAX) {
        return 0;
    }
    struct thread *t = MU_NEW(struct thread);
    t->of = w;
    int rc = uv_thread_create(&t->id, run_thread, t);
    if (rc < 0) {
        free(t);
        return w->threads > 0 ? 0 : rc; /* another thread will run the job later */
    }
    w->threads++;
    return 0;
}

int workers_run(struct workers *w, mu_cb work, mu_cb done, void *arg)
{
    struct job *j = MU_NEW(struct job);
    *j = (struct job){.work = work, .done = done, .arg = arg};
    uv_mutex_lock(&w->lock);
    MU_ASSERT(!w->is_closing);
    mu_list_append(&w->waiting, &j->link);
    w->waiting_count++;
    int rc = add_thread(w);
    if (rc < 0) {
        mu_list_remove(&j->link);
        w->waiting_count--;
    }
    uv_mutex_unlock(&w->lock);
    uv_cond_signal(&w->wake); /* after the unlock, or the thread would wait again */
    if (rc < 0) {
        free(j);
        return rc;
    }
    if (w->busy++ == 0) {
        uv_ref((uv_handle_t *)&w->news);
    }
    return 0;
}

void workers_close(struct workers *w, mu_cb cb, void *arg)
{
    MU_PRE(w->busy == 0);
    w->closed_cb = cb;
    w->closed_arg = arg;
    uv_ref((uv_handle_t *)&w->news);
    uv_mutex_lock(&w->lock);
    w->is_closing = true;
    uv_cond_broadcast(&w->wake);
    uv_mutex_unlock(&w->lock);
    /* A thread wakes the loop when it ends. Wake the loop here too, because there may be
     * no threads. */
    (void)uv_async_send(&w->news);
}
