"""Every member of docs/definition.schema.json, and what a deployer gets for it. roles.py tries the rows, and fails if a member is not classified."""
from rights import parameters

OK = None
ON_HOST, NATIVE = "the host's network", "native container"
DATA = {"containerPath": "data", "mode": "RW", "persistent": {"size": 1}}


def mount(path):
    return [{"containerPath": "/x", "hostPath": path, "mode": "RO"}]


def each(values, refusal):
    return [(value, refusal) for value in values]


def options(texts, refusal):
    return [(parameters(text)["parameters"], refusal and f"'{text.split('=')[0]}'") for text in texts.split()]


DIGEST = "sha256:" + "a" * 64
IMAGES = [*each(["sha256:ab", "a" * 64, f"127.0.0.1:5052/blog/web@{DIGEST}", f"localhost:05052/blog/web@{DIGEST}"], "'image'"),
          (f"localhost:5052/blog/web@{DIGEST}", "another group"), (f"localhost:5052/shop/web@{DIGEST}", OK)]
USERS = [*each([None, "", "root", "0", "00000", "daemon", "1000", "10001:0", "10001:docker", "4294967296"], NATIVE), *each(["nobody", "10001", "10001:10001"], OK)]
LABELS = [*(({key: "true"}, key) for key in ("MUSTER_SHARES_VOLUMES", "Traefik.enable", "HAPROXY_0_BACKEND_HEAD")), ({"team": "a", "MUSTER_FILLS_VOLUMES": "/data"}, OK)]
NAMES = [({"MUSTER_COMPOSE_CONTAINER_NAME": name}, refusal) for name, refusal in (("blog-db", "container name"), ("shop_db", OK))]
VARIABLES = [({"MESOS_DIRECTORY": "/"}, "MESOS_DIRECTORY"), ({"MARATHON_APP_ID": "/blog/web"}, "MARATHON_APP_ID"), ({"MUSTER_URL": "x"}, OK)]
NETWORKS = [(None, ON_HOST), ([{"mode": "host"}], ON_HOST), ([{"mode": "container", "name": "theirs"}], "'networks'"), ([{"mode": "container", "name": "muster"}], OK)]
FETCH = each([[{"uri": "/no/such/file"}], [{"uri": "http://files.example/a"}]], "'fetch'")
SECRETS = [*(({"s": {"source": name}}, "the secret") for name in ("blog/key", "/blog/key", "shopping/key", "key")), ({"s": {"source": "shop/key"}}, OK)]
FILES = [([{"path": "a", "secret": "blog/key"}], "the secret"), ([{"path": "/etc/a", "secret": "shop/key"}], OK),
         ([{"path": "/a", "blob": f"localhost:5052/blog/web@{DIGEST}"}], "another group")]
BORROWS = [([{"containerPath": "b", "app": app, "volume": "data"}], refusal) for app, refusal in (("/blog/web", "may not change"), ("/shop/mighty", "administrator"), ("/shop/web", OK))]
VOLUMES = [*each(map(mount, ["/no/such/folder", "/.", "/usr/share/zoneinfo/../../../etc", "/etc/localtime2"]), "'hostPath'"),
           ([{**mount("/etc/localtime")[0], "mode": "RW"}], "':ro'"),
           *each(map(mount, ["data", "data/.", "data/inner", "data/./inner", "/etc/localtime", "/usr/share/zoneinfo/Asia/Tokyo"]), OK)]
LINUX = [*each([{"effectiveCapabilities": ["SYS_ADMIN"]}, {"seccomp": {"unconfined": True}}, {"seccomp": {"profileName": "a.json"}}, {"ipcInfo": {"mode": "SHARE_PARENT"}}], "'linuxInfo'"),
         ({"boundingCapabilities": ["KILL"], "ipcInfo": {"mode": "PRIVATE", "shmSize": 8}}, OK)]
PARAMETERS = [*options("""volume=/a:/b v=theirs:/b --volume=/a:/b mount=type=bind,source=/a,target=/b mount=type=volume,target=/b,source=theirs volumes-from=a volume-driver=a
    tmpfs=/a:rbind privileged=true cap-add=SYS_ADMIN cap-add=ALL device=/dev/null device-cgroup-rule=a gpus=all security-opt=seccomp=unconfined pid=host ipc=host uts=host
    userns=host cgroupns=host cgroup-parent=/ net=host network=container:a link=a ip=192.0.2.1 mac-address=02:00:00:00:00:01 publish=8000:80 P=true sysctl=a=1 runtime=a
    log-driver=syslog log-opt=syslog-address=a ulimit=rtprio=99 oom-score-adj=-1000 cap-add=cap_net_admin label=traefik.enable=true label=muster.agent=a env-file=/a
    hook-privileged=true sysctl=kernel.core_pattern=a sysctl=net.core.rmem_max=1 label=Traefik.enable=true oom-kill-disable=true""", True),
              *options("cpu-shares=2048 cpuset-cpus=0 log-driver=none log-opt=tag=a label=traefik.enable=false cap-add=cap_net_raw ulimit=memlock=-1 ulimit=core=0 "
                       "sysctl=net.core.somaxconn=1024 oom-score-adj=500 ipc=shareable share-pid=a share-ipc=a", OK),
              *options("user=0 init=true workdir=/a tmpfs=/a:size=1m mount=type=volume,target=/b,readonly cap-drop=ALL cap-add=CHOWN security-opt=no-new-privileges:true "
                       "log-opt=max-size=1m ulimit=nofile=99 cpu-shares=102 cpu-shares=1024 unset-env=A label=a=b hook=pre-stop hook-user=0 share-network=a open-stdin=true", OK)]
SHARED = [*each([["/networks/proxy"], ["/blog/default"], ["/shopping/default"]], "the shared network"), (["/shop/eu/back_end"], OK)]
PRIVATE = [{"mode": "container", "name": "muster"}]
ROLE = [("shop", "the role")]
RELEASE = [({"before": ["blog.job"]}, "the job")]
EXPOSE = [([{"port": "web", **more}], refusal) for more, refusal in (
    ({"host": "blog.example"}, "--hosts"), ({"host": "shop.example", "redirectFrom": ["blog.example"]}, "--hosts"), ({"public": 22}, "--ports"),
    ({"public": 22, "loopback": True}, "--ports"), ({"host": "shop.example", "public": 8000}, OK))]
PORTS = [([{"name": "web", "containerPort": 80, "hostPort": 0, **more}], refusal) for more, refusal in (
    ({"hostPort": 31000}, "'hostPort'"), ({"hostPort": 8000}, OK), ({"labels": {"VIP_0": "192.0.2.1:80"}}, "--hosts"), ({"labels": {"VIP_0": "/db:80"}}, "--hosts"),
    ({"labels": {"VIP_0": "/db.blog.muster:80"}}, "/blog/db"), ({"labels": {"VIP_0": "/db.shop.muster:80"}}, OK))]
# Further members that a row needs.
MESOS = {"container.type": "MESOS", "user": "nobody"}
UCR = {"run.docker": None, "run.ucr": {"image": {"id": "busybox"}}, "run.user": "nobody"}
OLD = {"networks": None}

# member, (value, a part of the refusal) for each try, and perhaps further members. None removes a member.
TRIED = [
    ("app.id", [("/blog/new", "may not change"), ("/shopping", "may not change"), ("/shop/mighty", "administrator")]),
    ("app.container", [(None, "no 'image'")]),
    ("app.container.type", [("MESOS", NATIVE)]),
    ("app.user", USERS, MESOS),
    ("app.env", VARIABLES),
    ("app.labels", LABELS + NAMES),
    ("app.secrets", SECRETS),
    ("app.files", FILES),
    ("app.dependencies", [(["/blog/web"], "'dependencies'"), (["/shop/web"], OK)]),
    ("app.role", ROLE),
    ("app.executor", [("/no/such/program", "'executor'")]),
    ("app.fetch", FETCH),
    ("app.uris", [(["/no/such/file"], "'fetch'")]),
    ("app.borrows", BORROWS),
    ("app.release", RELEASE),
    ("app.expose", EXPOSE, {"container.portMappings": [{"name": "web"}]}),
    ("app.networks", NETWORKS),
    ("app.sharedNetworks", SHARED, {"networks": PRIVATE}),
    ("pod.sharedNetworks", SHARED, {"networks": PRIVATE}),
    ("job.run.sharedNetworks", SHARED, {"run.networks": PRIVATE}),
    ("app.ipAddress", [({"networkName": "theirs"}, "'networks'")], OLD),
    ("app.portDefinitions", [([{"port": 0}], ON_HOST)], OLD),
    ("app.ports", [([0], ON_HOST)], OLD),
    ("app.healthChecks", [([{"port": 81}], "'port'"), ([{"port": 81, "protocol": "MESOS_HTTP"}], OK)]),
    ("app.container.portMappings", PORTS),
    ("app.container.linuxInfo", LINUX, MESOS),
    ("app.container.volumes", [*VOLUMES, ([{"containerPath": "/x", "mode": "RW", "external": {"name": "a", "provider": "nfs"}}], "'external'"), ([DATA], OK)]),
    ("app.container.image", [("docker:///sha256:ab", "'image'")], {"container.docker": None, "container.type": None}),
    ("app.container.options", [(["-v", "/a:/b"], "may not reach")], {"container.docker": None, "container.type": None, "container.image": "docker:///busybox"}),
    ("app.container.docker.image", IMAGES),
    ("app.container.docker.pullConfig", [({"secret": "s"}, "the secret")], {"secrets": SECRETS[0][0]}),
    ("app.container.docker.privileged", [(True, "'privileged'")]),
    ("app.container.docker.parameters", PARAMETERS),
    ("app.container.docker.network", [("HOST", ON_HOST), ("BRIDGE", OK)], OLD),
    ("app.container.docker.portMappings", PORTS[:1], {**OLD, "container.docker.network": "BRIDGE"}),
    ("pod.id", [("/blog/new", "may not change")]),
    ("pod.user", USERS),
    ("pod.environment", VARIABLES),
    ("pod.labels", LABELS),
    ("pod.secrets", SECRETS),
    ("pod.files", FILES),
    ("pod.role", ROLE),
    ("pod.release", RELEASE),
    ("pod.expose", EXPOSE, {"containers.endpoints": [{"name": "web", "containerPort": 80, "hostPort": 0}]}),
    ("pod.networks", NETWORKS),
    ("pod.ipAddress", [({"networkName": "theirs"}, "'networks'")], OLD),
    ("pod.linuxInfo", LINUX),
    ("pod.volumes", [([{"name": "v", "host": "/no/such/folder"}], "'host'"), ([{"name": "v"}], OK)]),
    ("pod.containers.user", USERS[2:]),
    ("pod.containers.environment", VARIABLES),
    ("pod.containers.labels", LABELS),
    ("pod.containers.linuxInfo", LINUX),
    ("pod.containers.artifacts", FETCH),
    ("pod.containers.endpoints", PORTS),
    ("pod.containers.image", [(None, "no 'image'")]),
    ("pod.containers.image.id", IMAGES),
    ("job.id", [("blog.new", "may not change")]),
    ("job.labels", LABELS + NAMES),
    ("job.dependencies", [(["blog.job"], "may not see")]),
    ("job.run.user", USERS, UCR),
    ("job.run.env", VARIABLES),
    ("job.run.secrets", SECRETS, {"run.env": {"S": {"secret": "s"}}}),
    ("job.run.files", FILES),
    ("job.run.artifacts", FETCH),
    ("job.run.volumes", VOLUMES),
    ("job.run.networks", NETWORKS),
    ("job.run.borrows", BORROWS),
    ("job.run.like", [("/blog/web", "may not change"), ("/shop/mighty", "administrator"), ("/shop/web", OK)], {"run.docker": None}),
    ("job.run.like", [("/shop/web", ON_HOST)], {"run.docker": None, "run.networks": None}),
    ("job.run.docker", [(None, "no 'image'")]),
    ("job.run.docker.image", IMAGES),
    ("job.run.docker.privileged", [(True, "'privileged'")]),
    ("job.run.docker.parameters", PARAMETERS),
    ("job.run.ucr.image.id", IMAGES, UCR),
    ("job.run.ucr.privileged", [(True, "'privileged'")], UCR),
    ("group.id", [("/blog/new", "may not change")]),
    ("group.apps", [([{"id": "a", "cmd": "true", "instances": 0}], "no 'image'")]),
    ("group.pods", [([{"id": "p", "containers": [{"name": "c", "image": {"id": "a"}, "resources": {"cpus": 1, "mem": 32}}]}], NATIVE)]),
    ("group.groups", [([{"id": "b", "apps": [{"id": "a", "cmd": "true", "instances": 0}]}], "no 'image'")]),
    ("group.dependencies", [(["/blog/web"], "'dependencies'")]),
    ("group.enforceRole", [(True, "the role")], {"id": "/shop"}),
]

# The rows of the object, or of `secrets`, try or refuse these members of it.
TRIED_WITH_THEIR_OBJECT = """
app.secrets: source
app.env: secret
app.fetch: uri extract executable cache destPath
app.borrows: app
app.release: before
app.expose: public loopback host redirectFrom
app.files: secret blob
app.portDefinitions: port name protocol labels
app.networks: mode name
app.ipAddress: networkName
app.healthChecks: port
app.container.portMappings: hostPort labels
app.container.docker.pullConfig: secret
app.container.docker.parameters: key value
app.container.linuxInfo: effectiveCapabilities boundingCapabilities seccomp ipcInfo
app.container.linuxInfo.seccomp: profileName unconfined
app.container.linuxInfo.ipcInfo: mode shmSize
app.container.volumes: hostPath secret external
app.container.volumes.external: name provider options size shared
app.ipAddress.discovery.ports: labels
pod.volumes: host secret
pod.containers.image: pullConfig
pod.containers.endpoints: hostPort labels
job.dependencies: id
job.run.docker: pullConfig
job.run.ucr.image: pullConfig
"""

# These act only inside the container or the group, have no effect, or only hold other members. The command line resolves `build`, `from` and `jobs`.
# `version` brings a stored definition back, which is judged like a new one.
HARMLESS = """
app: cmd args instances cpus mem disk gpus resourceLimits acceptedResourceRoles quickFailover keepSpread neverTwice everyHost holdsOnly mayFinish mayEndAtStart fillVolumes backup
app: reachableFrom dockerStop segments aliases build requirePorts readinessChecks check constraints upgradeStrategy backoffSeconds backoffFactor maxLaunchDelaySeconds
app: taskKillGracePeriodSeconds killSelection unreachableStrategy executorResources version versionInfo deployments tasks tasksStaged tasksRunning
app: tasksHealthy tasksUnhealthy taskStats tasksStats lastTaskFailure readinessCheckResults tty storeUrls taskRateLimit residency $schema
app.resourceLimits: cpus mem
app.backup: to schedule timezone method cmd path maxPauseSeconds followsRole keep verify
app.backup.keep: last hourly daily weekly monthly yearly
app.backup.verify: schedule cmd timeLimitSeconds
app.borrows: containerPath volume
app.release: canary promote watchSeconds deadlineSeconds onFailure overData traffic
app.release.traffic: action minRequests slowMs
app.expose: port as path protocol https stripPath timeoutSeconds allowFrom proxyProtocol roleCheck basicAuth requestsPerMinute responseHeaders
app.expose.basicAuth: user password passwordHash
app.expose.roleCheck: path port
app: directPeers directClients
pod: directPeers directClients
app.segments: name internal
app.files: path text base64 mode from folder link owner
app.networks: labels
app.container.portMappings: containerPort servicePort networkNames name protocol
app.container: docker appc
app.container.docker: forcePullImage credential
app.container.volumes: containerPath mode persistent
app.container.volumes.persistent: size type maxSize constraints profileName
app.healthChecks: protocol path portIndex command intervalSeconds timeoutSeconds gracePeriodSeconds maxConsecutiveFailures delaySeconds ignoreHttp1xx ipProtocol
app.healthChecks: acceptableResponses
app.healthChecks.command: value shell argv
app.readinessChecks: name protocol path portName intervalSeconds timeoutSeconds httpStatusCodesForReady preserveLastResponse delaySeconds
app.check: http tcp exec intervalSeconds timeoutSeconds delaySeconds
app.check.http: endpoint path scheme portIndex port
app.check.tcp: endpoint portIndex port
app.check.exec: command
app.upgradeStrategy: minimumHealthCapacity maximumOverCapacity
app: dependsOn whenUnhealthy maxRestarts rerun anonymousVolumes keptDefaults compose
job.run: keptDefaults compose
app.compose: project service directory onlyVolumes private stopsBeforeJobs restartsOnlyAsServer derived ports mounts source
app.compose.ports: port udp
app.compose.mounts: target kind source volume sharing writers
app.dependsOn: app condition job required restart
app.unreachableStrategy: inactiveAfterSeconds expungeAfterSeconds
app.ipAddress: labels groups discovery
app.ipAddress.discovery: ports
app.ipAddress.discovery.ports: number name protocol
pod: scaling executorResources scheduling quickFailover keepSpread neverTwice everyHost reachableFrom segments aliases containers acceptedResourceRoles version legacySharedCgroups $schema
pod.scaling: instances kind maxInstances
pod.volumes: name persistent
pod.executorResources: cpus mem disk
pod.scheduling: backoff placement upgrade killSelection unreachableStrategy
pod.scheduling.backoff: backoff maxLaunchDelay backoffFactor
pod.scheduling.placement: constraints acceptedResourceRoles role
pod.scheduling.placement.constraints: fieldName operator value
pod.containers: name resources exec build volumeMounts lifecycle resourceLimits healthCheck tty check
pod.containers.resources: cpus mem disk gpus
pod.containers.exec: command overrideEntrypoint
pod.containers.exec.command: shell argv
pod.containers.image: kind forcePull
pod.containers.endpoints: name containerPort protocol networkNames
pod.containers.volumeMounts: name mountPath readOnly
pod.containers.lifecycle: killGracePeriodSeconds
pod.containers.healthCheck: http tcp exec intervalSeconds timeoutSeconds gracePeriodSeconds maxConsecutiveFailures delaySeconds
group: jobs scaleBy version $schema
job: description schedules $schema run
job.schedules: id cron timezone startingDeadlineSeconds concurrencyPolicy enabled nextRunAt
job.run: cmd args cpus mem disk gpus resourceLimits build segments ucr placement restart maxLaunchDelay taskKillGracePeriodSeconds timeLimitSeconds likeVolumes
job.run.docker: forcePullImage pinnedImage
job.run.ucr: image
job.run.ucr.image: kind forcePull
job.run.placement: constraints
job.run.placement.constraints: attribute operator value
job.run.restart: policy retries delaySeconds activeDeadlineSeconds
"""
