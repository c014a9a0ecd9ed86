/* See places.h. */
#include "places.h"

#include "codec.h"
#include "interfaces/containerizers.h"
#include "kit/alloc.h"
#include "views/free_space.h"

enum { PLACES_MAX = 256 };

static void add_place(struct mu_pairs *out, const char *path, const char *purpose)
{
    if (path != NULL && path[0] != '\0' && out->count < PLACES_MAX &&
        mu_pairs_get(out, path) == NULL) {
        mu_pairs_add(out, path, purpose);
    }
}

static void add_work_dir(struct mu_pairs *out, const char *dir)
{
    /* An operator may mount a disk of its own on each large part. */
    static const char *const parts[] = {".",    "volumes", "slaves",
                                        "meta", "images",  "replicated_log"};
    for (size_t i = 0; dir != NULL && i < PLUG_COUNT_OF(parts); i++) {
        mu_auto_free char *path = plug_format("%s/%s", dir, parts[i]);
        add_place(out, path, PLUG_PURPOSE_WORK_DIR);
    }
}

static void on_own_agent(void *out, const void *row)
{
    const struct mu_agent_row *a = row;
    add_work_dir(out, a->work_dir);
    const struct mu_resources *all = a->configured;
    for (size_t i = 0; all != NULL && i < all->count; i++) {
        if (strcmp(all->v[i].name, "disk") == 0) {
            mu_auto_free char *root = sup_decode_disk_root(&all->v[i]);
            add_place(out, root, "volumes");
        }
    }
}

static void add_runtime_dirs(const struct mu_host *host, struct mu_pairs *out)
{
    struct mu_strings dirs = {0};
    struct plug_containerizer c;
    for (size_t i = 0; plug_containerizer_at(host, i, &c); i++) {
        if ((c.abilities & MU_CONTAINERIZER_DIRECTORIES) != 0) {
            c.ops->directories(c.instance, &dirs);
        }
    }
    for (size_t i = 0; i < dirs.count; i++) {
        add_place(out, dirs.v[i], "Docker");
    }
    mu_strings_release(&dirs);
}

static void add_flag_dirs(struct mu_pairs *out, const struct mu_core *core)
{
    static const char *const flags[] = {"--log_dir", "--secure_dir", "--docker_store_dir",
                                        "--fetcher_cache_dir"};
    for (size_t i = 0; i < PLUG_COUNT_OF(flags); i++) {
        add_place(out, mu_core_flag(core, flags[i] + strlen("--")).text, flags[i]);
    }
}

static void on_own_task(void *out, const void *row)
{
    const struct mu_local_task_row *t = row;
    const struct mu_volumes *all = &t->info->container.volumes;
    for (size_t i = 0; !t->completed && i < all->count; i++) {
        const struct mu_volume *v = &all->v[i];
        if (!v->read_only && v->host_path != NULL && v->host_path[0] == '/') {
            add_place(out, v->host_path, "volumes");
        }
    }
}

void sup_places_find(const struct mu_host *host,
                     const struct mu_core *core,
                     uint32_t roles,
                     struct mu_pairs *out)
{
    /* In a process without an agent, the agent's views fail and add nothing. */
    (void)core->query(core, MU_Q_LOCAL_AGENT, NULL, on_own_agent, out);
    add_work_dir(out, host->work_dir(host));
    add_runtime_dirs(host, out);
    /* ZooKeeper does not tell its clients where it writes. These are the directories of
     * Muster's own server and of Debian's. */
    if ((roles & MU_ROLE_MASTER) != 0 && mu_core_flag(core, "zk").is_set) {
        add_place(out, "/var/lib/muster-zookeeper", "ZooKeeper");
        add_place(out, "/var/lib/zookeeper", "ZooKeeper");
    }
    add_flag_dirs(out, core);
    (void)core->query(core, MU_Q_LOCAL_TASKS, NULL, on_own_task, out);
}
