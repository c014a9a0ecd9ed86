/* Reads DNS queries, decides who answers them, and writes our own answers. No I/O. */
#ifndef MU_NAMES_ANSWERS_H
#define MU_NAMES_ANSWERS_H

#include <muster/buf.h>

#include "upstreams.h"
#include "zone.h"

#define NAMES_QUERY_MAX 4096
#define NAMES_MESSAGE_MAX 65535

struct query {
    uint8_t header[4];      /* the id and the flags */
    uint8_t question[259];  /* as it came: the name, the type and the class */
    size_t question_len;    /* 0: the query has none that can be read */
    char name[256];         /* in lower case, without the last dot */
    const char *domain;     /* the one of our domains that holds the name, or NULL */
    uint16_t type, refusal; /* refusal: a response code other than 0 */
    bool has_edns;
    /* The server sets these two after reading. */
    char from[16];   /* the asker's IPv4 address; "": the host itself */
    bool has_waited; /* so it is not QUERY_EARLY again */
    size_t room;     /* the largest answer that the client takes */
};

enum query_way {
    QUERY_OURS,     /* answers_write() knows the answer */
    QUERY_TOO_SOON, /* the same, but the answer is SERVFAIL until the zone is loaded */
    QUERY_EARLY, /* the asker's task has just started: wait for the agent or the table */
    QUERY_FOREIGN, /* the host's name servers answer */
    /* An unknown name of Mesos-DNS or DC/OS. The cluster may still run the real server,
     * so the host's name servers are asked before answers_write() denies the name. */
    QUERY_SHARED
};

/* Returns false if the message deserves no answer at all. */
bool answers_read_query(const uint8_t *data, size_t len, bool is_tcp, struct query *out);
enum query_way answers_choose_way(const struct zone *z, const struct query *q);
/* Append our answer. For a name that only others know, it is SERVFAIL. */
void answers_write(struct zone *z, const struct query *q, struct mu_buf *out);

enum reply_worth {
    REPLY_STRAY,  /* it does not belong to the query */
    REPLY_FAILED, /* another server may do better */
    REPLY_DENIED, /* the name does not exist */
    REPLY_GOOD
};
/* Judge the reply of another server, to which the query went with this id. */
enum reply_worth
answers_judge_reply(const struct query *q, uint16_t id, const uint8_t *data, size_t len);
/* Append a reply that is not stray, in the form for the client. */
void answers_relay(const struct query *q,
                   const uint8_t *data,
                   size_t len,
                   struct mu_buf *out);
/* The servers that the asker has named for outside names. None: those of the host. */
void answers_own_servers(const struct zone *z,
                         const struct query *q,
                         struct upstreams *out);

#endif
