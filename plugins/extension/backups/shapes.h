/* The fields of all JSON objects of the plugin and of muster-volume.
 *
 * Code names a field only through these shapes (kit/shapes.h), which tests/lint/keys.py
 * enforces. The names are stored or sent, so none may change. */
#ifndef BACKUPS_SHAPES_H
#define BACKUPS_SHAPES_H

#include "kit/shapes.h"

/* clang-format off */

/* ---- parts that several shapes share ---- */

#define INSTANCE_FIELDS(F) F(TEXT, app) F(NUMBER, number)
PLUG_SHAPE(INSTANCE, INSTANCE_FIELDS);

#define SCHEDULED_FIELDS(F) F(TEXT, schedule)
PLUG_SHAPE(SCHEDULED, SCHEDULED_FIELDS);

#define STORED_FIELDS(F) F(TEXT_ID, id) F(NUMBER, format) F(NUMBER, stored)
PLUG_SHAPE(STORED, STORED_FIELDS);

/* ---- the cluster (leader/cluster.h) ---- */

/* An agent adds the fields from `from` on. */
#define VOLUME_FIELDS(F) \
    F(TEXT, name) F(TEXT, id) F(NUMBER, sizeMilli) F(TEXT, diskRoot) F(TEXT, from) \
    F(TEXT, to) F(TEXT, kept) F(NUMBER, disk) F(TEXT, directory)
PLUG_SHAPE(VOLUME, VOLUME_FIELDS);

#define HOME_FIELDS(F) \
    INSTANCE_FIELDS(F) F(TEXT, id) F(TEXT, agent) F(TEXT, host) F(TEXT, task) \
    F(NUMBER, quiet) F(FLAG, lost) F(FLAG, wanted) F(FLAG, made) F(FLAG, restoring) \
    F(FLAG, twin) F(RECORD_LIST, volumes, VOLUME)
PLUG_SHAPE(HOME, HOME_FIELDS);

#define PEER_FIELDS(F) F(TEXT, address) F(TEXT, otherAddress) F(TEXT, ticket)
PLUG_SHAPE(PEER, PEER_FIELDS);

#define AGENT_FIELDS(F) \
    F(TEXT, id) F(TEXT, host) F(RECORD, peer, PEER) F(TEXT, version) F(FLAG, open) \
    F(NUMBER, freeMilli)
PLUG_SHAPE(AGENT, AGENT_FIELDS);

#define KEEP_FIELDS(F) \
    F(NUMBER, last) F(NUMBER, hourly) F(NUMBER, daily) F(NUMBER, weekly) \
    F(NUMBER, monthly) F(NUMBER, yearly)
PLUG_SHAPE(KEEP, KEEP_FIELDS);

#define VERIFY_FIELDS(F) SCHEDULED_FIELDS(F) F(TEXT, cmd) F(NUMBER, timeLimitSeconds)
PLUG_SHAPE(VERIFY, VERIFY_FIELDS);

/* The member `backup` of an app. */
#define POLICY_FIELDS(F) \
    SCHEDULED_FIELDS(F) F(TEXT, to) F(TEXT, timezone) F(TEXT, method) F(TEXT, cmd) \
    F(TEXT, path) F(NUMBER, maxPauseSeconds) F(RECORD, keep, KEEP) \
    F(RECORD, verify, VERIFY) F(FLAG, followsRole)
PLUG_SHAPE(POLICY, POLICY_FIELDS);

/* ---- ledgers and operations (leader/records.h) ---- */

#define BACKUP_FIELDS(F) F(TEXT_ID, id) F(NUMBER, time) F(NUMBER, bytes)
PLUG_SHAPE(BACKUP, BACKUP_FIELDS);

/* Of a backup or a trial. */
#define OUTCOME_FIELDS(F) \
    F(FLAG, ok) F(NUMBER_ID, time) F(TEXT, reason) F(NUMBER, pauseMs) F(TEXT, pruning) \
    F(FLAG, pruneFailed) F(TEXT, backup) F(TEXT, host) F(FLAG, checked)
PLUG_SHAPE(OUTCOME, OUTCOME_FIELDS);

#define SHRUNK_FIELDS(F) \
    F(TEXT_ID, volume) F(NUMBER, bytes) F(NUMBER, earlierBytes) F(TEXT, backup)
PLUG_SHAPE(SHRUNK, SHRUNK_FIELDS);

#define LEDGER_FIELDS(F) \
    STORED_FIELDS(F) F(TEXT, name) F(TEXT, repository) F(TEXT, instance) \
    F(NUMBER, since) F(NUMBER, seen) F(NUMBER, failures) \
    F(RECORD_LIST, backups, BACKUP) F(RECORD, last, OUTCOME) F(RECORD, trial, OUTCOME) \
    F(FLAG, trialFailedAgain) F(TEXT, proven) F(NUMBER, accepted) \
    F(RECORD_LIST, shrunk, SHRUNK) F(MAP, volumes) F(MAP, sources) F(NUMBER, judged)
PLUG_SHAPE(LEDGER, LEDGER_FIELDS);

#define OPERATION_FIELDS(F) \
    STORED_FIELDS(F) INSTANCE_FIELDS(F) F(TEXT, kind) F(TEXT, instance) F(TEXT, user) \
    F(TEXT, node) F(TEXT, named) F(FLAG, force) F(FLAG, acceptSize) F(FLAG, emptyRest) \
    F(FLAG, lost) F(TEXT, source) F(TEXT, from) F(TEXT, target) F(TEXT, to) \
    F(TEXT, work) F(NUMBER, attempts) F(MAP, earlier) F(TEXT, stamp) F(LIST, borrowers) \
    F(TEXT, cancelled) F(TEXT, state) F(TEXT, note) F(TEXT, remark) F(TEXT, reason) \
    F(TEXT, backup) F(NUMBER, bytes) F(NUMBER, pauseMs) F(FLAG, down) F(NUMBER, began) \
    F(FLAG, ending) F(NUMBER, ended) F(TEXT, of) F(TEXT, ofLedger) F(MAP, parts)
PLUG_SHAPE(OPERATION, OPERATION_FIELDS);

/* Of one attempt (leader/actions.h). They are not stored. */
#define FACTS_FIELDS(F) \
    F(RECORD, policy, POLICY) F(RECORD, home, HOME) F(RECORD_LIST, volumes, VOLUME) \
    F(RECORD_LIST, carried, VOLUME) F(RECORD, peer, PEER) F(TEXT, ticket) \
    F(NUMBER, began) F(MAP, directories) F(MAP, kept) F(TEXT, note) F(TEXT, reason) \
    F(TEXT, pruning) F(FLAG, paused) F(FLAG, checked)
PLUG_SHAPE(FACTS, FACTS_FIELDS);

/* ---- targets (targets/records.h) ---- */

#define SERVER_FIELDS(F) F(TEXT, url) F(NUMBER, origin) F(TEXT, hostKey)
PLUG_SHAPE(SERVER, SERVER_FIELDS);

#define TARGET_FIELDS(F) SERVER_FIELDS(F) F(TEXT, sealed)
PLUG_SHAPE(TARGET, TARGET_FIELDS);

/* A request may add the last two. */
#define OPEN_TARGET_FIELDS(F) \
    SERVER_FIELDS(F) F(TEXT, login) F(TEXT, password) F(TEXT, replace) F(TEXT, backup)
PLUG_SHAPE(OPEN_TARGET, OPEN_TARGET_FIELDS);

#define REPOSITORY_FIELDS(F) \
    SERVER_FIELDS(F) F(TEXT, name) F(TEXT, login) F(TEXT, password)
PLUG_SHAPE(REPOSITORY, REPOSITORY_FIELDS);

#define SAVED_FIELDS(F) F(NUMBER, saved)
PLUG_SHAPE(SAVED, SAVED_FIELDS);

#define TARGET_STATE_FIELDS(F) \
    SAVED_FIELDS(F) F(NUMBER, due) F(NUMBER, rest) F(NUMBER, opened) F(NUMBER, since) \
    F(NUMBER, awaited) F(TEXT, failure) F(TEXT, pruning) F(NUMBER, probeDue) \
    F(NUMBER, probes) F(TEXT, unusable) F(TEXT, snapshot)
PLUG_SHAPE(TARGET_STATE, TARGET_STATE_FIELDS);

/* ---- steps (agent/README.md) ---- */

#define VOLUME_USER_FIELDS(F) \
    F(TEXT, task) F(TEXT, container) F(TEXT, cgroup) F(FLAG, hasSupervisor) F(NUMBER, pid)
PLUG_SHAPE(VOLUME_USER, VOLUME_USER_FIELDS);

#define GRAFT_FIELDS(F) F(TEXT, from) F(TEXT, to) F(TEXT, path)
PLUG_SHAPE(GRAFT, GRAFT_FIELDS);

#define ORDER_FIELDS(F) \
    F(TEXT, step) F(TEXT, work) F(NUMBER, keepSeconds) F(NUMBER, silenceMs) \
    F(TEXT, dir) F(TEXT, scratch) F(RECORD_LIST, volumes, VOLUME) F(MAP, directories) \
    F(MAP, complete) F(LIST, places) F(RECORD, peer, PEER) F(TEXT, ticket) \
    F(FLAG, last) F(NUMBER, freezeMs) F(RECORD_LIST, users, VOLUME_USER) F(TEXT, path) \
    F(RECORD, graft, GRAFT) F(TEXT, task) F(TEXT, cmd) F(NUMBER, limitMs) \
    F(RECORD, repository, REPOSITORY) F(TEXT, snapshot) F(TEXT, dump) \
    F(NUMBER, accepted) F(RECORD, keep, KEEP) F(TEXT, spare) F(TEXT, app) F(TEXT, home) \
    F(FLAG, stamps) F(TEXT, target) F(NUMBER, apps) F(NUMBER, began) F(TEXT, images) \
    F(FLAG, mustExist) F(MAP, parts) F(NUMBER, scope) F(NUMBER, judged) \
    F(FLAG, force) F(RECORD_LIST, shrunk, SHRUNK)
PLUG_SHAPE(ORDER, ORDER_FIELDS);

#define PEAK_FIELDS(F) F(TEXT, volume) F(NUMBER, bytes) F(TEXT, id)
PLUG_SHAPE(PEAK, PEAK_FIELDS);

/* A line of the answer. */
#define RESULT_FIELDS(F) \
    F(FLAG, ok) F(TEXT, reason) F(TEXT, note) F(TEXT, state) F(NUMBER, pauseMs) \
    F(TEXT, snapshot) F(NUMBER, time) F(NUMBER, bytes) \
    F(RECORD_LIST, snapshots, BACKUP) F(RECORD_LIST, peaks, PEAK) F(MAP, volumes) \
    F(MAP, directories) F(MAP, kept) F(TEXT, dump) F(TEXT, maybeDump) F(TEXT, stamp) \
    F(TEXT, volume) F(FLAG, last) F(TEXT, hostKey) F(TEXT, target) F(TEXT, pruning) \
    F(TEXT, warning) F(MAP, parts)
PLUG_SHAPE(RESULT, RESULT_FIELDS);

/* How to undo a freeze (program/freeze.c). */
#define THAW_FIELDS(F) F(TEXT, file) F(TEXT, text) F(NUMBER, pid) F(NUMBER, start)
PLUG_SHAPE(THAW, THAW_FIELDS);

/* ---- what restic prints ---- */

#define SNAPSHOT_FIELDS(F) \
    F(TEXT, id) F(TEXT, short_id) F(TEXT, time) F(TEXT, hostname) F(LIST, tags)
PLUG_SHAPE(SNAPSHOT, SNAPSHOT_FIELDS);

#define RESTIC_GROUP_FIELDS(F) \
    F(RECORD_LIST, keep, SNAPSHOT) F(RECORD_LIST, remove, SNAPSHOT)
PLUG_SHAPE(RESTIC_GROUP, RESTIC_GROUP_FIELDS);

#define RESTIC_LOCK_FIELDS(F) \
    F(TEXT, time) F(FLAG, exclusive) F(TEXT, hostname) F(NUMBER, pid)
PLUG_SHAPE(RESTIC_LOCK, RESTIC_LOCK_FIELDS);

#define RESTIC_ERROR_FIELDS(F) F(NUMBER, Err) F(TEXT, message)
PLUG_SHAPE(RESTIC_ERROR, RESTIC_ERROR_FIELDS);

#define RESTIC_LINE_FIELDS(F) \
    F(REAL, percent_done) F(TEXT, item) F(RECORD, error, RESTIC_ERROR) F(TEXT, message) \
    F(TEXT, snapshot_id)
PLUG_SHAPE(RESTIC_LINE, RESTIC_LINE_FIELDS);

/* ---- the API ---- */

#define WISH_FIELDS(F) \
    F(TEXT, kind) F(TEXT, app) F(TEXT, instance) F(TEXT, backup) F(TEXT, node) \
    F(FLAG, force) F(FLAG, acceptSize) F(FLAG, emptyRest) F(TEXT, of) F(MAP, parts) \
    F(FLAG, dryRun)
PLUG_SHAPE(WISH, WISH_FIELDS);

#define DOWNLOAD_FIELDS(F) \
    F(TEXT, id) F(TEXT, app) F(TEXT, path) F(TEXT, backup) F(TEXT, host) F(TEXT, state) \
    F(TEXT, reason)
PLUG_SHAPE(DOWNLOAD, DOWNLOAD_FIELDS);

#define REFUSAL_FIELDS(F) F(TEXT, message)
PLUG_SHAPE(REFUSAL, REFUSAL_FIELDS);

#define GAP_FIELDS(F) F(TEXT, path) F(TEXT, message)
PLUG_SHAPE(GAP, GAP_FIELDS);

#define NAMED_FIELDS(F) INSTANCE_FIELDS(F) F(LIST, names) F(FLAG, onlyVolumes)
PLUG_SHAPE(NAMED, NAMED_FIELDS);

#define INSTANCE_ROW_FIELDS(F) \
    INSTANCE_FIELDS(F) F(TEXT, instance) F(TEXT, host) F(FLAG, lost) F(TEXT, to) \
    F(TEXT, path) F(FLAG, targetExists) F(TEXT, repository) F(TEXT, next) \
    F(FLAG, overdue) F(LIST, backups) F(MAP, last) F(MAP, trial) F(TEXT, shrunk) \
    F(RECORD_LIST, lacks, GAP) F(FLAG, standby) F(FLAG, idle) F(LIST, volumes) \
    F(MAP, sources)
PLUG_SHAPE(INSTANCE_ROW, INSTANCE_ROW_FIELDS);

/* Beside the public fields of the record. */
#define OPERATION_ROW_FIELDS(F) F(TEXT, cluster)
PLUG_SHAPE(OPERATION_ROW, OPERATION_ROW_FIELDS);

#define TARGET_ROW_FIELDS(F) \
    F(TEXT, name) F(TEXT, url) F(TEXT, hostKey) F(LIST, apps) F(TEXT, saved) \
    F(FLAG, saving) F(TEXT, problem)
PLUG_SHAPE(TARGET_ROW, TARGET_ROW_FIELDS);

/* clang-format on */

#endif
