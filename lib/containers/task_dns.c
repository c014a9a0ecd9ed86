/* See task_dns.h. */
#include "task_dns.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"

#define BLANKS " \t\r"
#define NDOTS "ndots:"

enum { HOST_CONF_MAX = 32 * 1024 };
/* musl ignores a line of more than 255 bytes. Each domain comes after a space. */
enum { SEARCH_ROOM = 255 - (sizeof("search\n") - 1) };

/* Add the words up to the end of the line or a comment, unless the list has them. */
static void add_words(struct mu_strings *list, const char *text)
{
    for (;;) {
        text += strspn(text, BLANKS);
        size_t len = strcspn(text, BLANKS "\n#;");
        if (len == 0) {
            return;
        }
        char *word = plug_copy(text, len);
        /* systemd-resolved writes "search ." for an empty list. Docker refuses a request
         * that is not UTF-8, and resolvers know only ASCII. */
        bool is_wanted = strcmp(word, ".") != 0;
        for (size_t i = 0; i < len; i++) {
            is_wanted = is_wanted && word[i] > ' ' && word[i] <= '~';
        }
        for (size_t i = 0; i < list->count; i++) {
            is_wanted = is_wanted && strcmp(list->v[i], word) != 0;
        }
        if (is_wanted) {
            mu_strings_add(list, word);
        }
        free(word);
        text += len;
    }
}

/* Return the rest of a line that begins with this keyword, or NULL. */
static const char *after_keyword(const char *line, const char *keyword)
{
    size_t len = strlen(keyword);
    return strncmp(line, keyword, len) == 0 && (line[len] == ' ' || line[len] == '\t')
               ? line + len
               : NULL;
}

/* With ndots:0, musl never uses the search list, so that "db" would not be found. Docker
 * sets that value in its user networks, unless it gets another one. */
static void take_options(const struct mu_strings *of_host, struct mu_strings *out)
{
    const char *ndots = NDOTS "1";
    for (size_t i = 0; i < of_host->count; i++) {
        const char *option = of_host->v[i];
        if (strncmp(option, NDOTS, strlen(NDOTS)) != 0) {
            mu_strings_add(out, option);
        } else {
            const char *number = option + strlen(NDOTS);
            ndots = plug_scan_u64(&number) > 0 ? option : NDOTS "1";
        }
    }
    mu_strings_add(out, ndots);
}

/* Keep the domains that fit, in their order. The last of the task's own domains is the
 * widest, so its room is set aside first. */
static size_t shorten_search(struct mu_strings *list, size_t own_count)
{
    size_t used = own_count > 0 ? 1 + strlen(list->v[own_count - 1]) : 0;
    size_t count = list->count;
    list->count = 0;
    for (size_t i = 0; i < count; i++) {
        size_t more = i + 1 == own_count ? 0 : 1 + strlen(list->v[i]);
        if (used + more <= SEARCH_ROOM) {
            used += more;
            list->v[list->count++] = list->v[i];
        } else {
            free(list->v[i]);
        }
    }
    return count - list->count;
}

size_t plug_task_dns_merge(const char *server,
                           const char *search,
                           const char *host_conf,
                           const char *hostname,
                           struct mu_dns *out)
{
    *out = (struct mu_dns){0};
    /* The host's servers are no fallback, because they deny the names of services. musl
     * asks all servers at once and believes the first denial. glibc would ask them while
     * our server restarts, and a denial is final, whereas silence makes it ask again. */
    add_words(&out->nameservers, server);
    add_words(&out->search, search != NULL ? search : "");
    size_t own_count = out->search.count;
    /* resolv.conf(5): the last line with `search` or `domain` counts. Without such a
     * line, the list is the domain in the host's name. */
    const char *dot = strchr(hostname, '.');
    const char *domains = dot != NULL ? dot + 1 : "";
    struct mu_strings options = {0};
    for (const char *line = host_conf; *line != '\0'; line += strspn(line, "\n")) {
        const char *rest;
        if ((rest = after_keyword(line, "search")) != NULL ||
            (rest = after_keyword(line, "domain")) != NULL) {
            domains = rest;
        } else if ((rest = after_keyword(line, "options")) != NULL) {
            add_words(&options, rest);
        }
        line += strcspn(line, "\n");
    }
    add_words(&out->search, domains);
    take_options(&options, &out->options);
    mu_strings_release(&options);
    return shorten_search(&out->search, own_count);
}

size_t plug_task_dns(const char *server, const char *search, struct mu_dns *out)
{
    char hostname[HOST_NAME_MAX + 1] = "";
    char *conf = plug_alloc(HOST_CONF_MAX);
    (void)gethostname(hostname, sizeof(hostname)); /* it fits */
    bool has_conf = plug_read_file(AT_FDCWD, "/etc/resolv.conf", conf, HOST_CONF_MAX) > 0;
    size_t left_out =
        plug_task_dns_merge(server, search, has_conf ? conf : "", hostname, out);
    free(conf);
    return left_out;
}
