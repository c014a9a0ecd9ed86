rlog_pure = files('map/codec.c', 'map/map.c', 'map/store_state.c') # tests link these files without the rest of the plugin
rlog_survey = files('log_tool/dump.c', 'log_tool/survey.c') # needs rlog_pure and rlog_paxos
rlog_paxos = files('paxos/effects.c', 'paxos/health.c', 'paxos/learner.c', 'paxos/paxos.c', 'paxos/ring.c', 'paxos/types.c',
    'paxos/coordinator/coordinator.c', 'paxos/coordinator/members.c', 'paxos/coordinator/proposals.c', 'paxos/coordinator/rival_logs.c',
    'paxos/messages/peer_status.c', 'paxos/messages/peers.c', 'paxos/messages/send.c', 'paxos/messages/wire.c', 'paxos/replica/chosen.c',
    'paxos/replica/fetch.c', 'paxos/replica/join.c', 'paxos/replica/journal.c', 'paxos/replica/replay.c',
    'paxos/replica/salvage.c', 'paxos/replica/snapshot.c', 'paxos/replica/votes.c')
plugin_list += {'registry_replicated_log': {'sources': [rlog_pure, rlog_paxos, rlog_survey,
    files('driver.c', 'health.c', 'log.c', 'log_tool/inspect.c', 'masters/incoming.c', 'masters/links.c', 'masters/outgoing.c', 'masters/zk_members.c', 'plugin.c', 'space.c', 'log_paths.c')],
    'deps': [dep_common, dep_zk_session]}}
