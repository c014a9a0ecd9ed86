/* See host_resources.h. Mesos uses the same formulas. Amounts of resources are stored in
 * thousandths, so the code multiplies them by 1000. */
#include "agent/driver/host_resources.h"

#include <sched.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/alloc.h"
#include "codec/resources_json.h"
#include "domain/reservation.h"
#include "domain/resources_text.h"
#include "system/file.h"

#define MIB ((uint64_t)1024 * 1024)
#define GIB (1024 * MIB)

static int64_t cpus_here(void)
{
    /* systemd or a container may allow this process only some of the host's CPUs. */
    cpu_set_t set;
    if (sched_getaffinity(0, sizeof(set), &set) == 0 && CPU_COUNT(&set) > 0) {
        return CPU_COUNT(&set);
    }
    /* The call above fails if the host has more CPUs than the set can hold. */
    long n = sysconf(_SC_NPROCESSORS_ONLN);
    return n > 0 ? n : 1;
}

static uint64_t mem_here(void)
{
    long pages = sysconf(_SC_PHYS_PAGES), size = sysconf(_SC_PAGESIZE);
    uint64_t total = pages > 0 && size > 0 ? (uint64_t)pages * (uint64_t)size : GIB;
    /* Leave 1 GiB for the system and the agent. On a small host, leave half of the
     * memory. */
    return (total >= 2 * GIB ? total - GIB : total / 2) / MIB;
}

static uint64_t disk_here(const char *dir)
{
    struct statvfs st;
    uint64_t total = dir != NULL && statvfs(dir, &st) == 0
                         ? (uint64_t)st.f_blocks * st.f_frsize
                         : 10 * GIB;
    /* Leave 5 GiB for the system. On a small disk, leave half of the space. */
    return (total >= 10 * GIB ? total - 5 * GIB : total / 2) / MIB;
}

/* Prepare the root directory of each disk, as Mesos does. For a disk of type PATH, create
 * the directory. For a disk of type MOUNT, require that a file system is already mounted
 * at the directory. Without that mount, the data of tasks would fill the file system that
 * contains the directory. */
static int prepare_disks(const struct mu_resources *disks, struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < disks->count; i++) {
        struct resource_details d;
        rc = resource_details_parse(disks->v[i].role, &d, err);
        if (rc < 0) {
            break;
        }
        if (d.source == DISK_PATH) {
            rc = file_make_dirs(d.root, 0755, err);
        } else if (!file_is_mount(d.root)) {
            rc = mu_fail(err, MU_E_INVALID,
                         "resource 'disk': no file system is mounted at '%s'", d.root);
        }
        resource_details_release(&d);
    }
    return rc;
}

/* Add the disks of type PATH and MOUNT, which have their own root directory. */
static int add_disks(const char *text,
                     const char *role,
                     struct mu_resources *out,
                     struct mu_error *err)
{
    struct mu_resources disks = {0};
    int rc = resources_json_disks(text, role, &disks, err);
    rc = rc == 0 ? prepare_disks(&disks, err) : rc;
    rc = rc == 0 ? mu_resources_add(out, &disks, err) : rc;
    mu_resources_release(&disks);
    return rc;
}

int host_resources(const char *text,
                   const char *default_role,
                   const char *work_dir,
                   struct mu_resources *out,
                   struct mu_error *err)
{
    const char *role = default_role;
    mu_auto_free char *given = NULL;
    int rc = resources_json_to_text(text == NULL ? "" : text, &given, err);
    if (rc < 0) {
        return rc;
    }
    rc = mu_resources_parse(given, role, out, err);
    rc = rc == 0 && text != NULL ? add_disks(text, role, out, err) : rc;
    if (rc == 0 && !mu_resources_text_names(given, "cpus")) {
        rc = mu_resources_add_scalar(out, "cpus", role, cpus_here() * 1000, err);
    }
    if (rc == 0 && !mu_resources_text_names(given, "mem")) {
        rc = mu_resources_add_scalar(out, "mem", role, (int64_t)mem_here() * 1000, err);
    }
    if (rc == 0 && !mu_resources_text_names(given, "disk") &&
        mu_resources_find(out, "disk", NULL) == NULL) {
        rc = mu_resources_add_scalar(out, "disk", role,
                                     (int64_t)disk_here(work_dir) * 1000, err);
    }
    if (rc == 0 && !mu_resources_text_names(given, "ports")) {
        /* By default, Linux uses ports from 32768 upwards for outgoing connections
         * (ip(7)). The default range for tasks ends before 32768, so such connections do
         * not occupy the ports of tasks. */
        rc = mu_resources_add_range(out, "ports", role, 31000, 32000, err);
    }
    return rc;
}
