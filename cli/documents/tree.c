/* See tree.h. */
#include "cli/documents/tree.h"

#include "base/map.h"
#include "base/vec.h"

/* The size of a value with copies in the place of its aliases. */
struct weight {
    size_t values, bytes;
};

struct anchor {
    struct cli_node node;
    struct weight weight;
    size_t height; /* levels of lists and maps */
    bool is_complete;
};

/* An open list or map. */
struct level {
    struct cli_node node;
    struct anchor *anchor;
    struct weight before;
    size_t first, height; /* `first` is an index of `waiting` */
    struct cli_node key;  /* key.text is NULL unless the map waits for a value */
};

struct cli_tree {
    struct mu_arena *arena;
    struct mu_error *err;
    /* levels[0] is the list of documents. */
    struct level levels[CLI_TREE_DEPTH_MAX + 1];
    size_t depth;
    MU_VEC(struct cli_node) waiting; /* the children of all open levels */
    struct mu_map anchors;
    struct weight weight;
};

/* Its address tells YAML's << from the ordinary key "<<". */
static const char merge_key[] = "<<";

struct cli_tree *cli_tree_create(struct mu_arena *arena, struct mu_error *err)
{
    struct cli_tree *t = MU_NEW(struct cli_tree);
    t->arena = arena;
    t->err = err;
    return t;
}

void cli_tree_destroy(struct cli_tree *t)
{
    if (t != NULL) {
        MU_VEC_RELEASE(&t->waiting);
        mu_map_release(&t->anchors);
        free(t);
    }
}

static int weigh(struct cli_tree *t, struct weight w, size_t height, struct cli_place at)
{
    const char *aliases = t->anchors.count > 0 ? ", counting each alias as a copy" : "";
    t->weight.values += w.values;
    t->weight.bytes += w.bytes;
    if (t->depth + height > CLI_TREE_DEPTH_MAX) {
        return cli_fail_at(t->err, MU_E_LIMIT, at,
                           "lists and maps are nested deeper than the limit of %d levels",
                           CLI_TREE_DEPTH_MAX);
    }
    if (t->weight.values > CLI_TREE_VALUES_MAX) {
        return cli_fail_at(t->err, MU_E_LIMIT, at,
                           "the file has more than the limit of %d keys and values%s",
                           CLI_TREE_VALUES_MAX, aliases);
    }
    if (t->weight.bytes > (size_t)CLI_TREE_TEXT_MAX_MIB * 1024 * 1024) {
        return cli_fail_at(t->err, MU_E_LIMIT, at,
                           "the file has more than the limit of %d MiB of text%s",
                           CLI_TREE_TEXT_MAX_MIB, aliases);
    }
    return 0;
}

/* Give a complete node to the open list or map. */
static int attach(struct cli_tree *t, struct cli_node node, size_t height)
{
    struct level *parent = &t->levels[t->depth];
    parent->height = height > parent->height ? height : parent->height;
    node.key_place = node.place;
    if (parent->node.kind == CLI_NODE_MAP && parent->key.text == NULL) {
        if (height > 0) {
            return cli_fail_at(t->err, MU_E_INVALID, node.place,
                               "a list or map cannot be a key; put a text that begins "
                               "with {{ or [ in quotation marks");
        }
        parent->key = node;
        return 0;
    }
    if (parent->node.kind == CLI_NODE_MAP) {
        bool is_merge = !parent->key.is_quoted && strcmp(parent->key.text, "<<") == 0;
        node.key = is_merge ? merge_key : parent->key.text;
        node.key_place = parent->key.place;
        parent->key.text = NULL;
    }
    if (t->depth > 0 || node.kind != CLI_NODE_NULL) {
        MU_VEC_PUSH(&t->waiting, node);
    }
    return 0;
}

int cli_tree_add(struct cli_tree *t, struct cli_node node, const char *anchor)
{
    bool opens = node.kind == CLI_NODE_LIST || node.kind == CLI_NODE_MAP;
    struct weight before = t->weight;
    struct weight own = {1, opens ? 0 : strlen(node.text)};
    int status = weigh(t, own, opens ? 1 : 0, node.place);
    if (status < 0) {
        return status;
    }
    node.text = opens ? "" : mu_arena_memdup(t->arena, node.text, own.bytes);
    struct anchor *a = NULL;
    if (anchor != NULL) {
        /* YAML 1.2, section 3.2.2.2: a later anchor replaces one of the same name. */
        a = MU_ARENA_NEW(t->arena, struct anchor);
        *a = (struct anchor){.node = node, .weight = own, .is_complete = !opens};
        (void)mu_map_put(&t->anchors, anchor, a);
    }
    if (!opens) {
        return attach(t, node, 0);
    }
    t->levels[++t->depth] = (struct level){
        .node = node, .anchor = a, .before = before, .first = t->waiting.count};
    return 0;
}

int cli_tree_alias(struct cli_tree *t, const char *anchor, struct cli_place at)
{
    const struct anchor *a = mu_map_get(&t->anchors, anchor);
    if (a == NULL) {
        return cli_fail_at(t->err, MU_E_INVALID, at,
                           "no anchor &%.40s stands before this alias; put a text that "
                           "begins with * in quotation marks",
                           anchor);
    }
    if (!a->is_complete) {
        return cli_fail_at(t->err, MU_E_INVALID, at,
                           "the alias *%.40s stands inside its own anchor", anchor);
    }
    struct cli_node node = a->node;
    node.place = at;
    int status = weigh(t, a->weight, a->height, at);
    return status < 0 ? status : attach(t, node, a->height);
}

/* ---- the end of a list or map ---- */

static int note_keys(struct cli_tree *t, size_t first, struct mu_map *keys)
{
    for (size_t i = first; i < t->waiting.count; i++) {
        struct cli_node *member = &t->waiting.v[i];
        const struct cli_node *earlier = mu_map_put(keys, member->key, member);
        if (earlier != NULL) {
            return cli_fail_at(t->err, MU_E_INVALID, member->key_place,
                               "the key '%.60s' stands in line %u already%s", member->key,
                               earlier->key_place.line,
                               member->key == merge_key ? "; write <<: [*first, *second]"
                                                        : "");
        }
    }
    return 0;
}

/* Replace the member `<<` at the index `at` with the members of its maps. The map's own
 * keys win, then those of earlier maps (yaml.org/type/merge.html). The values of `keys`
 * are not used, and become invalid. */
static int merge(struct cli_tree *t, size_t at, struct mu_map *keys)
{
    struct cli_node value = t->waiting.v[at];
    bool is_list = value.kind == CLI_NODE_LIST;
    const struct cli_node *maps = is_list ? value.children : &value;
    size_t later_count = t->waiting.count - at - 1;
    mu_auto_free struct cli_node *later =
        mu_xmemdup(&t->waiting.v[at + 1], later_count * sizeof(value));
    t->waiting.count = at;
    for (size_t i = 0; i < (is_list ? value.count : 1); i++) {
        if (maps[i].kind != CLI_NODE_MAP) {
            return cli_fail_at(t->err, MU_E_INVALID, maps[i].place,
                               "<< needs a map or a list of maps, as in <<: *defaults");
        }
        for (size_t k = 0; k < maps[i].count; k++) {
            if (mu_map_put(keys, maps[i].children[k].key, t) == NULL) {
                MU_VEC_PUSH(&t->waiting, maps[i].children[k]);
            }
        }
    }
    for (size_t i = 0; i < later_count; i++) {
        MU_VEC_PUSH(&t->waiting, later[i]);
    }
    return 0;
}

static int settle_keys(struct cli_tree *t, size_t first)
{
    struct mu_map keys = {0};
    int status = note_keys(t, first, &keys);
    const struct cli_node *member = mu_map_get(&keys, merge_key);
    if (status == 0 && member != NULL && member->key == merge_key) {
        status = merge(t, (size_t)(member - t->waiting.v), &keys);
    }
    mu_map_release(&keys);
    return status;
}

static const struct cli_node *
take_children(struct cli_tree *t, size_t first, size_t *out_count)
{
    size_t count = t->waiting.count - first;
    struct cli_node *children = NULL;
    if (count > 0) {
        children = mu_arena_alloc(t->arena, count * sizeof(*children));
        memcpy(children, &t->waiting.v[first], count * sizeof(*children));
    }
    t->waiting.count = first;
    *out_count = count;
    return children;
}

int cli_tree_close(struct cli_tree *t)
{
    MU_PRE(t->depth > 0);
    struct level *l = &t->levels[t->depth--];
    int status = l->node.kind == CLI_NODE_MAP ? settle_keys(t, l->first) : 0;
    if (status < 0) {
        return status;
    }
    l->node.children = take_children(t, l->first, &l->node.count);
    if (l->anchor != NULL) {
        struct weight own = {t->weight.values - l->before.values,
                             t->weight.bytes - l->before.bytes};
        *l->anchor = (struct anchor){l->node, own, l->height + 1, true};
    }
    return attach(t, l->node, l->height + 1);
}

const struct cli_node *cli_tree_documents(struct cli_tree *t, size_t *out_count)
{
    return take_children(t, 0, out_count);
}
