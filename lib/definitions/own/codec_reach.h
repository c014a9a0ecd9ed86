/* The members `reachableFrom`, `segments` and `aliases` of an app or a pod: who reaches
 * it in the private network, and by which further names. They are Muster's own members
 * (codec_own.h). So are `sharedNetworks`, `directPeers` and `directClients`. Jobs have
 * `segments` and `sharedNetworks` too. */
#ifndef MRT_CODEC_REACH_H
#define MRT_CODEC_REACH_H

#include <muster/app.h>

struct json_t;
struct mrt_at;

void mrt_reachable_decode(const struct mrt_at *at,
                          const struct json_t *body,
                          struct mu_app *app);
void mrt_reachable_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_reachable_settle(const struct mrt_at *at,
                          const struct mu_app *app,
                          bool is_kept);
void mrt_reachable_write(struct mu_jw *w, const struct mu_app *app);

/* The result is sorted by name. */
void mrt_segments_decode(const struct mrt_at *at,
                         const struct json_t *body,
                         struct mu_app *app);
void mrt_segments_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_segments_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_segments_write(struct mu_jw *w, const struct mu_app *app);

void mrt_aliases_decode(const struct mrt_at *at,
                        const struct json_t *body,
                        struct mu_app *app);
void mrt_aliases_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_aliases_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_aliases_write(struct mu_jw *w, const struct mu_app *app);

void mrt_shared_decode(const struct mrt_at *at,
                       const struct json_t *body,
                       struct mu_app *app);
void mrt_shared_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_shared_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_shared_write(struct mu_jw *w, const struct mu_app *app);

void mrt_peers_decode(const struct mrt_at *at,
                      const struct json_t *body,
                      struct mu_app *app);
void mrt_peers_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_peers_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_peers_write(struct mu_jw *w, const struct mu_app *app);

void mrt_clients_decode(const struct mrt_at *at,
                        const struct json_t *body,
                        struct mu_app *app);
void mrt_clients_keep(struct mu_app *app, const struct mu_app *stored);
void mrt_clients_settle(const struct mrt_at *at, const struct mu_app *app, bool is_kept);
void mrt_clients_write(struct mu_jw *w, const struct mu_app *app);

#endif
