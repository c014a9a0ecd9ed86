"""Every route of a master, with the lowest role that may use it. roles.py tries them all, and fails if a route has no row.

A line has methods, a pattern, and then perhaps the path to try, <BODY and =STATUSES of an allowed request (by default 200 to 204).
A pattern also stands for its spellings with /master, .json and //. Words with $ are things of a group, so such a line is also tried with another group's.
With ~, that request gets the same status, and must do nothing. The lines of a role run in their order."""

ROUTES = {"viewer": """
GET / =200,302,303,307
GET /ui =200,301,302,303,307
GET /ui/{rest...} /ui/
GET /ui/files/{name} =404
GET,POST /ui/socket =200,204,400,426
GET,POST /health
GET,POST /version
GET,POST /redirect =307
GET /ping
GET /{rest...} =404
GET /info
GET /leader
GET /v2/info
GET /v2/leader
GET /v2/plugins
GET /metrics
GET /metrics/{name} =404
GET /metrics/prometheus
GET /v1/metrics
GET,POST /metrics/snapshot
GET,POST /stats
GET,POST /system/stats
GET,POST /state
GET,POST /state-summary
GET,POST /slaves
GET,POST /frameworks
GET,POST /tasks
GET,POST /registry
GET,POST /registrar(1)/registry
GET,POST /files/debug
GET /v1/apps
GET /v1/apps/{id...} /v1/apps/search?id=web
GET /v1/endpoints
GET /v1/endpoints/{id...} /v1/endpoints/$g/web
GET /v1/tasks
GET /v2/apps /v2/apps?embed=apps.muster&embed=apps.tasks
GET /v2/apps/{id...} /v2/apps/$g/web?embed=app.muster
GET /v2/apps/{id...} /v2/apps/$g/*
GET /v2/apps/{id...} /v2/apps/$g/web/tasks
GET /v2/apps/{id...} /v2/apps/$g/web/versions
GET /v2/apps/{id...} /v2/apps/$g/web/versions/$version?embed=app.muster
GET /v2/groups
GET /v2/groups/{id...} /v2/groups/$g
GET /v2/groups/{id...} /v2/groups/$g/apps
GET /v2/groups/{id...} /v2/groups/$g/versions
GET /v2/groups/{id...} /v2/groups/$g/versions/$pod_version
GET /v2/pods
GET /v2/pods/{id...} /v2/pods/::status
GET /v2/pods/{id...} /v2/pods/$g/pod
GET /v2/pods/{id...} /v2/pods/$g/pod::status
GET /v2/pods/{id...} /v2/pods/$g/pod::versions/$pod_version
GET /v2/deployments
GET /v2/queue /v2/queue?embed=pods&embed=waitingFor
GET /v2/tasks
GET /v2/eventSubscriptions =400
GET /v2/events =405,406
GET /v1/queue
GET /v1/jobs
GET /v1/jobs/{id}
GET /v1/jobs/{id}/runs
GET /v1/jobs/{id}/runs/{run}
GET /v1/jobs/{id}/schedules
GET /v1/jobs/{id}/schedules/{schedule}
GET /muster/jobs
GET /muster/jobs/{id}
GET /muster/jobs/{id}/runs
GET /muster/jobs/{id}/runs/{run}
GET /muster/status
GET /muster/schema
GET /muster/client /muster/client?machine=none =406
GET /muster/client.sha256
GET /muster/openapi.json
GET /muster/apps
GET /muster/apps/{id...} /muster/apps/$g/web
GET /muster/apps/{id...} /muster/apps/$g/pod
GET /muster/versions/{id...} /muster/versions/$g/waits
GET /muster/deployments/{id} /muster/deployments/$deployment
GET /muster/history
GET /muster/timeline
GET /muster/stats /muster/stats?app=/$g/web
GET /muster/logs /muster/logs?app=/$g/web
GET /muster/frameworks
GET /muster/frameworks/{id} /muster/frameworks/%framework
GET /muster/masters =200,404,409
GET /muster/nodes
GET /muster/plugins
GET /muster/nodes/{id} /muster/nodes/%node
GET /muster/nodes/{id}/agent/muster/tasks/{task}/output /muster/nodes/%node/agent/muster/tasks/$task/output?framework=%framework
GET /muster/tasks
GET /muster/tasks/{task}
GET /muster/tasks/{task}/output
GET /muster/tasks/{task}/attach =426
GET /muster/tasks/{task}/output /muster/tasks/$run_task/output
GET /muster/tasks/{task}/usage
GET /muster/tasks/{task}/files
GET /muster/tasks/{task}/file /muster/tasks/$task/file?path=stdout
GET /muster/volumes
GET /muster/orphans
GET /muster/images
GET /muster/secrets
GET /muster/secrets-key
GET /muster/services
GET /muster/traefik
GET /muster/certificates
GET /muster/network
POST /muster/network/check
GET /muster/network/shared /muster/network/shared?name=proxy&group=/shop
GET /muster/network/why /muster/network/why?from=host&to=/$g/web
GET /muster/addresses
GET /muster/backup/ready =200,409
GET /muster/projects
GET /muster/projects/{id...} /muster/projects/$g
GET /muster/releases/{id} =404
GET /muster/backups
GET /muster/backups/operations/{id} =404
GET /muster/session
POST /muster/session =400
GET /muster/people/me
GET /muster/approvals
GET /muster/quotas
POST /muster/people/login =400
POST /muster/people/welcome =400,403
""", "viewer of all": """
GET /muster/nodes/{id}/agent/metrics/prometheus /muster/nodes/%node/agent/metrics/prometheus
""", "deployer": """
GET /muster/turns
GET /muster/backups/targets
GET /muster/alerts
PUT,DELETE /muster/alerts/receivers/{name} =400,404
POST /muster/alerts/receivers/{name}/test =404
POST /muster/volumes/{id}/restore /muster/volumes/$kept/restore?app=/$g/none =404,409
POST /muster/turns =400
POST /muster/network/close /muster/network/close?project=/$g
POST /muster/folders =400
POST /muster/projects =400
POST /muster/releases /muster/releases?dryRun=true <apply
POST /muster/releases/{id}/failure <empty =404
POST /muster/projects/{id...} =400
PUT /muster/projects/{id...} /muster/projects/$g =400
PATCH /muster/projects/{id...} =400
PUT /muster/maintenance/{id...} /muster/maintenance/$g =400
DELETE /muster/maintenance/{id...} /muster/maintenance/$g
GET /muster/tasks/{task}/file /muster/tasks/$task/file?path=copy
POST /v2/apps <app
PUT,PATCH /v2/apps /v2/apps?force=true <apps
PUT,PATCH /v2/apps/{id...} /v2/apps/$g/tmp?force=true <app
POST /v2/apps/{id...} /v2/apps/$g/tmp/restart?force=true
DELETE /v2/apps/{id...} /v2/apps/$g/tmp/tasks
POST /v2/tasks/delete ~ <tasks
POST /v1/apps/{id...} /v1/apps/scale?force=true <app
DELETE /v2/apps/{id...} /v2/apps/$g/tmp?force=true
POST /muster/apply /muster/apply?dryRun=true <apply
POST /v2/groups <group
PUT,PATCH /v2/groups /v2/groups?force=true <group =200,400,422
PUT,PATCH /v2/groups/{id...} /v2/groups/$g/sub?force=true <group =200,400,422
POST /v2/groups/{id...} /v2/groups/$g/sub/more <empty
DELETE /v2/groups/{id...} /v2/groups/$g/sub?force=true
POST /v2/pods <pod
PUT /v2/pods/{id...} /v2/pods/$g/tmp-pod?force=true <pod
PATCH /v2/pods/{id...} /v2/pods/$g/tmp-pod?force=true <scaling
POST /v2/pods/{id...} /v2/pods/$g/tmp-pod::restart?force=true
DELETE /v2/pods/{id...} /v2/pods/$g/tmp-pod?force=true
DELETE /v2/queue/{id...} /v2/queue/$g/waits/delay
POST /muster/deployments/{id}/promote /muster/deployments/$deployment/promote =409
POST /muster/deployments/{id}/allow-fewer-ports /muster/deployments/$deployment/allow-fewer-ports
DELETE /v2/deployments/{id} /v2/deployments/$deployment
POST /muster/jobs /muster/jobs?dryRun=true <jobs
POST /v1/jobs/{id}/runs/{run}/actions/stop =200,202,404
POST /muster/jobs/{id}/runs/{run}/stop =200,404,409
PUT /v1/jobs/{id} <job
PUT /v0/scheduled-jobs/{id} <job
PUT /muster/jobs/{id} <job
POST /v1/jobs/{id}/schedules <schedule =201,409,422
PUT /v1/jobs/{id}/schedules/{schedule} <schedule
DELETE /v1/jobs/{id}/schedules/{schedule}
POST /v1/jobs/{id}/runs
POST /muster/jobs/{id}/runs
DELETE /v1/jobs/{id} /v1/jobs/{id}?stopCurrentJobRuns=true
POST /v1/jobs <job
DELETE /muster/jobs/{id}
POST /v0/scheduled-jobs <job
PUT,DELETE /muster/secrets/{name...} /muster/secrets/$g/tmp <empty
PUT,DELETE /muster/alerts/mutes/{id...} /muster/alerts/mutes/$g/web <mute
POST /muster/image-facts <facts
POST /muster/images/missing <blobs
POST /muster/images/credentials/test <login
PUT /muster/images/blobs/{digest} /muster/images/blobs/%digest?repository=$g/web&offset=0&size=2 <empty
POST /muster/images <manifest =400
DELETE /muster/images /muster/images?name=localhost:5052/$g/web@%digest =404
DELETE /muster/orphans/{id} =404
POST /muster/volumes/{id}/files /muster/volumes/$volume/files =200,400
POST /muster/volumes/{id}/replace /muster/volumes/$volume/replace =400
DELETE /muster/volumes/{id} /muster/volumes/$volume =409
POST /muster/backups/operations <backup =409
DELETE /muster/backups/operations/{id} =404
POST /muster/backups/operations/{id}/failure =404
GET,DELETE /muster/backups/downloads/{id} =404
POST /muster/backups/downloads/{id}/files =404
""", "operator": """
GET,POST /muster/tasks/{task}/{rest...} /muster/tasks/$task/exec?arg=id =405,426
GET /muster/nodes/{id}/agent/{rest...} /muster/nodes/%node/agent/muster/tasks/$task/exec?arg=id =426
GET /muster/tasks/{task}/{rest...} /muster/tasks/$task/enter?arg=id&user=0 =426
POST /muster/tasks/{task}/{rest...} /muster/tasks/$task/copy?folder=/ =200,400,409
GET,POST /ui/exec/{task} ~ =200,204,400,426
POST /muster/backups/operations <restore =409
POST /muster/backups/downloads <download =404
""", "admin": """
GET /muster/nodes/{id}/agent/state /muster/nodes/%node/agent/state
GET /muster/nodes/{id}/agent/muster/own-plugins /muster/nodes/%node/agent/muster/own-plugins
GET /muster/nodes/{id}/agent/muster/usage /muster/nodes/%node/agent/muster/usage
GET /muster/nodes/{id}/agent/files/{verb} /muster/nodes/%node/agent/files/browse?path=/
GET,POST /muster/nodes/{id}/agent/{rest...} /muster/nodes/%node/agent/api/v1
GET /muster/stats /muster/stats?host=127.0.0.1
GET /muster/nodes/{id}/switch /muster/nodes/%node/switch
GET,POST /muster/nodes/{id}/reboot
POST /muster/nodes/{id}/vacate
GET,POST /files/browse /files/browse?path=/master/log
GET,POST /files/read /files/read?path=/master/log
GET,POST /files/download /files/download?path=/master/log
GET,POST,PUT,DELETE /api/v1
POST /muster/operator
GET /config
GET,POST /flags
GET,POST /logging/toggle
GET,POST /maintenance/schedule
GET /maintenance/status
POST /machine/down
POST /machine/up
POST /create-volumes
POST /destroy-volumes
POST /reserve
POST /unreserve
POST /shutdown
POST /teardown
GET,POST,DELETE /quota
GET,POST,DELETE /quota/{role...}
GET,PUT /weights
GET,POST /roles
GET /muster/roles
POST,DELETE /v2/eventSubscriptions
GET,POST /muster/rebalance
POST /muster/quotas/{group} /muster/quotas/shop?disk=100000000
POST /muster/approvals
POST /muster/approvals/withdraw
GET,POST /muster/backup
POST /muster/backups/recovery
PUT,DELETE /muster/backups/targets/{name}
PUT,DELETE /muster/certificates/{name}
POST /muster/certificates/{name}/renew
PUT,DELETE /muster/addresses/{address}
PUT,DELETE /muster/https
PUT,DELETE /muster/https/console/{name}
PUT,DELETE /muster/https/zones/{name}
DELETE /muster/masters/{host}
POST /muster/secrets-key/rotate
POST /muster/store/{plugin}/wipe
""", "no token": """
GET,POST /muster/users
PATCH,DELETE /muster/users/{name}
POST /muster/tokens/resume
DELETE /muster/session
GET,POST /muster/tokens
DELETE /muster/tokens/{id}
POST /muster/people/approve
POST /muster/people/password
POST /muster/people/peer
GET,POST,PUT,DELETE /api/v1/scheduler
GET /api/v1/agent-channel
POST /api/v1/agent-link
GET,POST /api/v1/leader-watch
POST /api/v1/state-check
POST /api/v1/task-secrets
POST /muster/backups/probe
GET /muster/directions
GET /muster/history-rows
GET /muster/images/agents/blobs/{hex}
GET /muster/images/agents/copy
GET /muster/images/agents/need
GET /muster/images/masters/blobs/{hex}
GET /muster/images/masters/have
GET /muster/images/masters/wanted
GET /muster/images/masters/readers/{principal}/{hex}
POST /muster/masters
PUT /muster/masters/{host}
GET /muster/masters/roster
GET /muster/own-plugins
GET /muster/one-port
PUT /muster/one-port
DELETE /muster/one-port
GET /muster/supplies/disk
GET /muster/supplies/master
PUT /muster/secrets-key
GET /muster/services/feed
"""}
# These end the cluster's work, so a test of their own comes last.
LAST = {("DELETE", "/v2/groups"), ("DELETE", "/v2/leader")}
# The messages of libmesos have a sign-in of their own, which knows only --credentials.
LIBMESOS = r"/mesos\.(internal\.\w+Message|scheduler\.Call)$"
