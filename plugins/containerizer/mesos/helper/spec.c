#include "spec.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct counts {
    size_t args, envs, directories, groups, settings, volumes;
};

/* Count the fields that are stored in arrays. This also checks the whole frame, so the
 * next pass over it cannot meet a damaged field. */
static int count_fields(const struct nat_frame *frame, struct counts *n)
{
    struct nat_field f;
    size_t at = 0;
    int more;
    while ((more = nat_field_next(frame, &at, &f)) > 0) {
        n->args += f.key == NAT_KEY_ARG;
        n->envs += f.key == NAT_KEY_ENV;
        n->directories += f.key == NAT_KEY_DIRECTORY;
        n->groups += f.key == NAT_KEY_GROUP;
        n->settings += f.key == NAT_KEY_SETTING;
        n->volumes += f.key == NAT_KEY_VOLUME;
    }
    return more;
}

/* Allocate one block for all arrays. Pointers come first, because they need the largest
 * alignment. */
static bool allocate(struct nat_spec *s, const struct counts *n)
{
    /* argv and envp each end with NULL, so they have one element more. envp also has room
     * for HOME and HOSTNAME (child.c). */
    size_t pointers = (n->args + 1 + n->envs + 3 + n->directories) * sizeof(char *);
    size_t settings = n->settings * sizeof(struct nat_setting);
    size_t volumes = n->volumes * sizeof(struct nat_volume);
    char *at = calloc(1, pointers + settings + volumes + n->groups * sizeof(gid_t));
    if (at == NULL) {
        return false;
    }
    s->block = at;
    s->argv = (char **)s->block;
    s->envp = s->argv + n->args + 1;
    s->directories = s->envp + n->envs + 3;
    s->settings = (struct nat_setting *)(void *)(at + pointers);
    s->volumes = (struct nat_volume *)(void *)(at + pointers + settings);
    s->groups = (gid_t *)(void *)(at + pointers + settings + volumes);
    return true;
}

static bool
take_cgroup(struct nat_cgroup *v, size_t *count, size_t max, const struct nat_field *f)
{
    /* The field has one byte of flags, and then an absolute path. */
    if (*count == max || f->len < 2 || f->data[1] != '/') {
        return false;
    }
    v[(*count)++] =
        (struct nat_cgroup){.flags = (uint8_t)f->data[0], .path = f->data + 1};
    return true;
}

static bool take_pair(struct nat_spec *s, const struct nat_field *f)
{
    /* A volume begins with a byte that says whether it is read-only. A setting has no
     * such byte. */
    size_t skip = f->key == NAT_KEY_VOLUME ? 1 : 0;
    char *second = nat_field_second(f, skip);
    if (second == NULL) {
        return false;
    }
    if (f->key == NAT_KEY_SETTING) {
        s->settings[s->setting_count++] =
            (struct nat_setting){.path = f->data, .value = second};
    } else {
        s->volumes[s->volume_count++] = (struct nat_volume){
            .read_only = f->data[0] != 0, .host = f->data + 1, .container = second};
    }
    return true;
}

static bool take_view(struct nat_spec *s, const struct nat_field *f)
{
    char *path = nat_field_second(f, 0);
    if (path == NULL || s->view_count == NAT_CGROUPS_MAX) {
        return false;
    }
    s->views[s->view_count++] = (struct nat_view){.name = f->data, .path = path};
    return true;
}

static bool take_rlimit(struct nat_spec *s, const struct nat_field *f)
{
    if (f->len != sizeof(s->rlimits[0]) || s->rlimit_count == NAT_RLIMITS_MAX) {
        return false;
    }
    memcpy(&s->rlimits[s->rlimit_count++], f->data, f->len);
    return true;
}

/* Return the string member for a key, or NULL if the key has none. */
static char **text_member(struct nat_spec *s, uint8_t key)
{
    switch (key) {
    case NAT_KEY_ID:
        return &s->id;
    case NAT_KEY_STATE_DIR:
        return &s->state_dir;
    case NAT_KEY_SANDBOX:
        return &s->sandbox;
    case NAT_KEY_LABEL:
        return &s->label;
    case NAT_KEY_PROGRAM:
        return &s->program;
    case NAT_KEY_BOOT:
        return &s->boot;
    case NAT_KEY_INSIDE:
        return &s->inside;
    case NAT_KEY_WORKDIR:
        return &s->workdir;
    case NAT_KEY_NETWORK:
        return &s->network_dir;
    case NAT_KEY_OOM_SCORE:
        return &s->oom_score;
    case NAT_KEY_RESOLVERS:
        return &s->resolvers;
    case NAT_KEY_HOST_NAME:
        return &s->host_name;
    case NAT_KEY_DOMAIN_NAME:
        return &s->domain_name;
    case NAT_KEY_APPARMOR:
        return &s->apparmor;
    case NAT_KEY_NOTICE:
        return &s->notice;
    case NAT_KEY_REFILL_IMAGE:
        return &s->refill_image;
    default:
        return NULL;
    }
}

static void take_number(struct nat_spec *s, const struct nat_field *f)
{
    uint64_t v = nat_field_u64(f);
    switch (f->key) {
    case NAT_KEY_FLAGS:
        s->flags = (uint32_t)v;
        break;
    case NAT_KEY_UID:
        /* Without this key, the command runs as the agent's own user. */
        s->has_user = true;
        s->uid = (uid_t)v;
        break;
    case NAT_KEY_GID:
        s->gid = (gid_t)v;
        break;
    case NAT_KEY_GROUP:
        s->groups[s->group_count++] = (gid_t)v;
        break;
    case NAT_KEY_TIMEOUT_MS:
        s->timeout_ms = v;
        break;
    case NAT_KEY_GRACE_MS:
        s->grace_ms = v;
        break;
    case NAT_KEY_FILES_SOFT:
        s->files_soft = v;
        break;
    case NAT_KEY_FILES_HARD:
        s->files_hard = v;
        break;
    case NAT_KEY_OUTPUT_MAX:
        s->output_max = v;
        break;
    case NAT_KEY_CAPS_EFFECTIVE:
        s->has_effective = true;
        s->effective = v;
        break;
    case NAT_KEY_CAPS_BOUNDING:
        s->has_bounding = true;
        s->bounding = v;
        break;
    case NAT_KEY_NO_NEW_PRIVS:
        s->no_new_privs = v != 0;
        break;
    case NAT_KEY_STOP_SIGNAL:
        s->stop_signal = (int)v;
        break;
    case NAT_KEY_SHM_SIZE:
        s->shm_bytes = v;
        break;
    case NAT_KEY_WINDOW:
        s->window = (uint32_t)v;
        break;
    case NAT_KEY_PID:
        s->pid = (int64_t)v;
        break;
    case NAT_KEY_START:
        s->start = v;
        break;
    default:
        /* A newer plugin may send keys that are not known here. */
        break;
    }
}

/* Store one field. Returns false if its content is damaged. */
static bool take_field(struct nat_spec *s, const struct nat_field *f)
{
    char **text = text_member(s, f->key);
    if (text != NULL) {
        *text = f->data;
        return true;
    }
    switch (f->key) {
    case NAT_KEY_ARG:
        s->argv[s->argc++] = f->data;
        return true;
    case NAT_KEY_ENV:
        s->envp[s->envc++] = f->data;
        return true;
    case NAT_KEY_LOWER:
        if (s->layer_count == NAT_LAYERS_MAX) {
            return false;
        }
        s->layers[s->layer_count++] = f->data;
        return true;
    case NAT_KEY_DIRECTORY:
        s->directories[s->directory_count++] = f->data;
        return true;
    case NAT_KEY_CGROUP:
        return take_cgroup(s->cgroups, &s->cgroup_count, NAT_CGROUPS_MAX, f);
    case NAT_KEY_SETTING:
    case NAT_KEY_VOLUME:
        return take_pair(s, f);
    case NAT_KEY_VIEW:
        return take_view(s, f);
    case NAT_KEY_RLIMIT:
        return take_rlimit(s, f);
    case NAT_KEY_FILTER:
        s->filter = f->data;
        s->filter_len = f->len;
        return true;
    case NAT_KEY_SECOND_FILTER:
        s->second_filter = f->data;
        s->second_filter_len = f->len;
        return true;
    case NAT_KEY_MOUNT:
    case NAT_KEY_DEVICE:
    case NAT_KEY_SYSCTL:
        return nat_field_second(f, 1) != NULL;
    case NAT_KEY_LEAVE:
        return take_cgroup(s->leaves, &s->leave_count, NAT_LEAVES_MAX, f);
    default:
        take_number(s, f);
        return true;
    }
}

int nat_spec_decode(const struct nat_frame *frame,
                    struct nat_spec *out,
                    struct nat_fault *fault)
{
    *out = (struct nat_spec){.frame = *frame};
    struct counts n = {0};
    if (count_fields(frame, &n) < 0) {
        return nat_fault_set(fault, EPROTO, "launch description");
    }
    /* One block holds all arrays, so nat_spec_release() frees them at once. */
    if (!allocate(out, &n)) {
        return nat_fault_set(fault, ENOMEM, "launch description");
    }
    struct nat_field f;
    size_t at = 0;
    while (nat_field_next(frame, &at, &f) > 0) {
        if (!take_field(out, &f)) {
            nat_spec_release(out);
            return nat_fault_set(fault, EPROTO, "launch description, key %d", f.key);
        }
    }
    return 0;
}

bool nat_spec_next(const struct nat_spec *spec,
                   enum nat_key key,
                   size_t *at,
                   struct nat_entry *out)
{
    struct nat_field f;
    while (nat_field_next(&spec->frame, at, &f) > 0) {
        if (f.key == key) {
            *out = (struct nat_entry){(uint8_t)f.data[0], f.data + 1,
                                      nat_field_second(&f, 1)};
            return true;
        }
    }
    return false;
}

void nat_spec_release(struct nat_spec *spec)
{
    free(spec->block);
    *spec = (struct nat_spec){0};
}
