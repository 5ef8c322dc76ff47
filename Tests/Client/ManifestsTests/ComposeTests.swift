import ClusterModel
import Testing

@testable import ManifestTestKit
@testable import Manifests

@Suite struct ComposeTests {
  /// Returns a Compose file whose service `web` has these lines, indented by four spaces.
  private func compose(_ lines: String) -> String {
    "services:\n  web:\n    image: nginx\n"
      + lines.split(separator: "\n", omittingEmptySubsequences: false).map { "    \($0)\n" }.joined()
  }

  private func spec(_ lines: String, _ documents: Documents = Documents()) throws -> ServiceSpec {
    try documents.spec(compose(lines))
  }

  @Test func `The common Compose keys map to their fields of the service spec`() throws {
    let spec = try spec(
      """
      command: run --it "with blanks" 'and $$more'
      entrypoint: [/e, -x]
      environment: {A: b, N: 5, T: true, Q: ''}
      ports: ["8080:80", "127.0.0.1:53:53/udp", 3000-3001:4000-4001, {target: 90, published: "9090", protocol: tcp, host_ip: 127.0.0.1, mode: host}]
      volumes: [/data:/var/data:ro, {type: bind, source: /a, target: /b, read_only: true}, {type: tmpfs, target: /c, tmpfs: {size: 1m}}]
      tmpfs: [/run:size=64m, /tmp]
      labels: [a=b, c]
      stop_grace_period: 1m30s
      stop_signal: SIGINT
      user: "1000:1000"
      working_dir: /w
      hostname: h
      read_only: true
      init: true
      cap_add: [NET_ADMIN]
      cap_drop: [ALL]
      devices: ["/dev/null:/dev/x:rw"]
      ulimits: {nofile: {soft: 10, hard: 20}, nproc: 5}
      security_opt: ["no-new-privileges:false"]
      privileged: false
      deploy:
        mode: replicated
        replicas: 3
        labels: {d: e}
        update_config: {parallelism: 2, delay: 10s, failure_action: rollback, monitor: 5s, max_failure_ratio: 0.3, order: start-first}
        rollback_config: {parallelism: 0, failure_action: continue, order: stop-first}
        resources: {limits: {cpus: "0.50", memory: 50M, pids: 9}, reservations: {cpus: 0.25, memory: 20M}}
        placement: {constraints: [node.labels.zone == a, node.role!=manager], max_replicas_per_node: 2}
        restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3, window: 120s}
      """)
    var container = ContainerSpec(image: "nginx")
    (container.args, container.entrypoint) = (["run", "--it", "with blanks", "and $more"], ["/e", "-x"])
    container.env = ["A=b", "N=5", "T=true", "Q="]
    container.mounts = [
      Mount(kind: .bind, source: "/data", target: "/var/data", readOnly: true),
      Mount(kind: .bind, source: "/a", target: "/b", readOnly: true),
      Mount(kind: .tmpfs, target: "/c", tmpfsSizeBytes: 1 << 20),
      Mount(kind: .tmpfs, target: "/run", tmpfsSizeBytes: 64 << 20),
      Mount(kind: .tmpfs, target: "/tmp"),
    ]
    container.mounts[0].createsSource = true
    (container.stopGrace, container.stopSignal, container.user, container.workingDirectory) = (
      .seconds(90), "SIGINT", "1000:1000", "/w"
    )
    (container.hostname, container.readOnly, container.initProcess, container.allowNewPrivileges) = (
      "h", true, true, true
    )
    (container.capAdd, container.capDrop, container.devices) = (["NET_ADMIN"], ["ALL"], ["/dev/null:/dev/x:rw"])
    container.ulimits = [Ulimit(name: "nofile", soft: 10, hard: 20), Ulimit(name: "nproc", soft: 5, hard: 5)]
    var task = TaskSpec(container: container)
    task.ports = [
      PublishedPort(hostPort: 8080, containerPort: 80),
      PublishedPort(hostIP: "127.0.0.1", hostPort: 53, containerPort: 53, transport: .udp),
      PublishedPort(hostPort: 3000, containerPort: 4000), PublishedPort(hostPort: 3001, containerPort: 4001),
      PublishedPort(hostIP: "127.0.0.1", hostPort: 9090, containerPort: 90),
    ]
    (task.limits, task.pidsLimit) = (Resources(nanoCPUs: 500_000_000, memoryBytes: 50 << 20), 9)
    task.reservations = Resources(nanoCPUs: 250_000_000, memoryBytes: 20 << 20)
    (task.placement.constraints, task.placement.maxPerNode) = (["node.labels.zone==a", "node.role!=manager"], 2)
    (task.restart.condition, task.restart.delay, task.restart.maxAttempts, task.restart.window) = (
      .onFailure, .seconds(5), 3, .seconds(120)
    )
    var expected = ServiceSpec(name: "web", mode: .replicated(replicas: 3), task: task)
    expected.labels = ["a": "b", "c": "", "d": "e"]
    (expected.update.parallelism, expected.update.delay, expected.update.failureAction) = (
      .slots(2), .seconds(10), .rollback
    )
    (expected.update.monitor, expected.update.maxFailureRatio, expected.update.order) = (.seconds(5), 0.3, .startFirst)
    (expected.rollback.parallelism, expected.rollback.failureAction, expected.rollback.order) = (
      .slots(0), .proceed, .stopFirst
    )
    #expect(spec == expected)
  }

  @Test func `A Compose health check sets readiness and liveness, with Docker's default timings`() throws {
    var check = HealthCheck(.exec(["/bin/sh", "-c", "curl -f localhost"]))
    (check.interval, check.timeout, check.startInterval) = (.seconds(30), .seconds(30), .seconds(5))
    let plain = try spec("healthcheck: {test: curl -f localhost}").task
    #expect(plain.readiness == check && plain.liveness == check && !plain.ignoresImageHealth)
    #expect(try spec("healthcheck: {test: [CMD-SHELL, curl -f localhost]}").task == plain)
    let timed = try spec(
      "healthcheck: {test: [CMD, a, b], interval: 1m, timeout: 10s, retries: 5, start_period: 40s, start_interval: 2s}"
    ).task.readiness
    check.probe = .exec(["a", "b"])
    (check.interval, check.timeout, check.retries, check.startPeriod, check.startInterval) = (
      .seconds(60), .seconds(10), 5, .seconds(40), .seconds(2)
    )
    #expect(timed == check)
    for lines in [
      "healthcheck: {disable: true}", "healthcheck: {test: [NONE]}", "healthcheck: {test: x, disable: true}",
    ] {
      let task = try spec(lines).task
      #expect(task.ignoresImageHealth && task.readiness == nil && task.liveness == nil)
    }
    #expect(
      try Documents().refusal(compose("healthcheck: {test: [echo]}")).contains(
        "f.yaml:4:25: 'services.web.healthcheck.test' is invalid"))
  }

  @Test(arguments: [
    ("no", RestartPolicy.Condition.none, 0), ("\"no\"", .none, 0), ("always", .any, 0), ("unless-stopped", .any, 0),
    ("on-failure", .onFailure, 0),
    ("on-failure:4", .onFailure, 4),
  ])
  func `The restart key sets the restart condition and the attempts`(
    _ text: String, _ condition: RestartPolicy.Condition, _ attempts: Int
  ) throws {
    let policy = try spec("restart: \(text)").task.restart
    #expect(policy.condition == condition && policy.maxAttempts == attempts)
  }

  @Test func `The mode, replica and limit keys are read, and contradictory ones are refused`() throws {
    #expect(try spec("deploy: {mode: global}").mode == .global)
    #expect(try spec("scale: 4").mode == .replicated(replicas: 4))
    #expect(try spec("deploy: {replicas: 0}").mode == .replicated(replicas: 0))
    #expect(try spec("network_mode: host").task.network == .host)
    #expect(try Documents().refusal(compose("scale: 1\ndeploy: {replicas: 2}")).contains("differ"))
    #expect(try Documents().refusal(compose("deploy: {mode: global, replicas: 2}")).contains("global and has replicas"))
    let task = try spec("cpus: 1.5\nmem_limit: 64m\nmem_reservation: 32m\npids_limit: 5").task
    #expect(
      task.limits == Resources(nanoCPUs: 1_500_000_000, memoryBytes: 64 << 20)
        && task.reservations.memoryBytes == 32 << 20 && task.pidsLimit == 5)
  }

  @Test func `A service starts after the services in its depends_on`() throws {
    let set = try Documents().read(
      (
        "compose.yaml",
        """
        version: "3.8"
        name: shop
        x-common: &common {image: nginx, environment: {A: b}}
        services:
          web: {<<: *common, depends_on: [api, db]}
          api:
            <<: *common
            depends_on:
              db: {condition: service_healthy, required: true}
              nothing: {condition: service_started, required: false}
          db: {image: postgres}
        """
      ))
    #expect(set.unsupported.isEmpty && set.services.map(\.spec.name) == ["web", "api", "db"])
    #expect(set.services.map(\.spec.startsAfter) == [["api", "db"], ["db", "nothing"], []])
    #expect(set.services[1].spec.task.container.env == ["A=b"] && set.services.map(\.place.line) == [5, 6, 11])
    #expect(
      try Documents().refusal(compose("depends_on: [db]")).contains(
        "f.yaml:4:18: service web depends on 'db', which is not in this file"))
    #expect(try Documents().refusal(compose("depends_on: [web]")).contains("cannot wait for itself"))
    #expect(try Documents().refusal(compose("depends_on: {web: {condition: x}}")).contains("'x' is invalid for"))
  }

  @Test func `A service's environment overrides the variables of its env files`() throws {
    var documents = Documents(environment: ["HOST": "h", "EMPTY": ""])
    documents.files = [
      "dir/a.env": "A=1\nB=2 # two\nexport C='x y'\nHOST\nGONE\nD=\"a\\nb $HOST\"\nE='$HOST'\nF=${B}3\n",
      "/etc/b.env": "A=9\n",
      "dir/.env": "DOT=d\nHOST=no\n",
    ]
    let spec = try documents.spec(
      compose(
        "env_file: [a.env, /etc/b.env, {path: missing.env, required: false}]\nenvironment: [B=7, HOST, GONE, DOT, \"N=${DOT}${EMPTY:-e}\", EMPTY]\nuser: ${USER_ID-5}"
      ))
    #expect(
      spec.task.container.env == [
        "A=9", "B=7", "C=x y", "HOST=h", "D=a\nb h", "E=$HOST", "F=23", "DOT=d", "N=de", "EMPTY=",
      ])
    #expect(spec.task.container.user == "5")
    #expect(
      try documents.refusal(compose("env_file: none.env")).contains("f.yaml:4:15: the file none.env does not exist"))
    documents.files["dir/a.env"] = "A=1\nB C=2\n"
    #expect(try documents.refusal(compose("env_file: a.env")).contains("dir/a.env:2:1: this is not a variable"))
  }

  @Test func `An unset variable gets one warning, and an unset required one is an error`() throws {
    let set = try Documents().read(("f.yaml", compose("user: ${WHO}\nhostname: a$WHO")))
    #expect(set.warnings.map(\.description) == ["f.yaml:4:11: the variable WHO is not set; it is taken as empty"])
    #expect(
      try Documents().refusal(compose("user: ${WHO?who are you}")).contains(
        "f.yaml:4:11: variable WHO is required: who are you"))
  }

  @Test(arguments: [
    "runtime: runsc", "cpuset: 0-1", "mac_address: 02:00:00:00:00:01", "logging: {driver: gelf}",
    "logging: {driver: loki}", "logging: {driver: gelf, options: {gelf-address: 'tcp://a:1'}}",
    "security_opt: ['seccomp:profile.json']",
    "pid: service:db", "ports: ['80:80/sctp']", "ports: ['1-20000:1-20000/udp']", "platform: wasi/wasm",
    "networks: {default: {ipv4_address: 10.0.0.5}}",
    "deploy: {resources: {reservations: {devices: [{capabilities: [tpu]}]}}}",
    "deploy: {placement: {constraints: [engine.labels.x==y]}}", "gpus: [{driver: other}]",
    "external_links: ['a:b']",
  ]) func `An unsupported Compose key is reported with its position and an alternative`(_ line: String) throws {
    let unsupported = try Documents().read(("f.yaml", compose(line))).unsupported
    #expect(unsupported.map(\.place.line) == [4] && unsupported[0].message.contains("has no counterpart in Warren; "))
  }

  @Test(arguments: [
    "cpu_shares: 512", "runtime: runc", "userns_mode: host", "oom_kill_disable: False", "ipc: shareable", "x-own: 1",
    "logging: {options: {tag: x}}", "security_opt: ['label:disable']",
    "deploy: {placement: {preferences: [{spread: node.id}]}}",
  ])
  func `A harmless Compose key is accepted and leaves the spec unchanged`(_ line: String) throws {
    #expect(try spec(line) == spec(""))
  }

  @Test func `Compose's container options give the same spec as the native keys`() throws {
    let compose = try spec(
      """
      privileged: yes
      sysctls: {net.core.somaxconn: 9}
      extra_hosts: ["a:10.0.0.1", "b=[::1]"]
      dns: 10.0.0.2
      dns_search: [x.test]
      group_add: [video]
      shm_size: 1 GB
      tty: True
      stdin_open: true
      pid: host
      ipc: host
      pids_limit: -1
      cpu_quota: 50000
      security_opt: ["seccomp:unconfined", no-new-privileges=true]
      device_cgroup_rules: ["c 1:* r"]
      pull_policy: if_not_present
      platform: linux/arm64/v8
      logging: {options: {max-size: 1m, max-file: "3"}}
      ports: ["80"]
      deploy: {endpoint_mode: dnsrr, placement: {preferences: [{spread: node.Labels.zone}]}}
      """)
    let native = try Documents().spec(
      """
      {name: web, image: nginx, privileged: true, sysctl: net.core.somaxconn=9, host: [a=10.0.0.1, "b:::1"], dns: 10.0.0.2, dns-search: x.test,
      group: video, shm-size: 1g, tty: true, stdin-open: true, pid: host, ipc: host, pids-limit: -1, cpus: 0.5, security-opt: seccomp=unconfined,
      device-cgroup-rule: "c 1:* r", pull-policy: missing, platform: arm64, log-max-size: 1m, log-max-files: 3, publish: 80, endpoint-mode: dnsrr,
      placement-pref: spread=node.labels.zone}
      """)
    #expect(compose == native)
    #expect(
      compose.task.container.options.extraHosts == ["a=10.0.0.1", "b=::1"]
        && compose.task.ports.map(\.isAssigned) == [true])
  }

  @Test(arguments: [
    ("services:\n  web:\n    image:\u{A0}nginx\n    user: a\n", "line 3 has a no-break space"),
    ("services:\n  web:\n\u{A0}\u{A0}\u{A0}\u{A0}image: nginx\n", "line 3 has a no-break space"),
    ("services:\n  web:\n\timage: nginx\n", "line 3 has a tab"),
  ]) func `A YAML error names the invisible character that caused it`(_ text: String, _ words: String) throws {
    #expect(try Documents().refusal(text).contains(words))
  }

  @Test(arguments: [
    ("imag: x", "f.yaml:4:5: unknown key 'imag'; did you mean image?"),
    ("deploy: {replica: 2}", "f.yaml:4:14: unknown key 'replica'; did you mean replicas?"),
    (
      "deploy: {update_config: {order: sideways}}",
      "'sideways' is invalid for 'services.web.deploy.update_config.order'"
    ),
    (
      "deploy: {placement: {constraints: [node.color==red]}}",
      "f.yaml:4:40: constraint \"node.color==red\" is not valid"
    ),
    ("ports: ['1-3:5-6']", "are not two ranges"), ("ports: ['99999:80']", "port 99999"),
    ("ports: 80", "must be a list"),
    ("ports: [{published: 80}]", "has no target"),
    ("restart: often", "'often' is invalid for"), ("restart: on-failure:x", "'x' is not a restart count"),
    ("image: ''", "service web has no image"),
    ("command: run 'x", "has no second '"),
    ("ulimits: {nofile: {soft: 5}}", "needs both"), ("environment: {A: {b: c}}", "is a mapping"),
    ("env_file: {required: true}", "has no path"),
    ("healthcheck: {tset: x}", "did you mean test?"),
    ("volumes: ['data:/d']", "the volume 'data' is not declared"), ("volumes: ['C:\\a:/a']", "a path of Windows"),
    ("volumes_from: [a]", "is not a service of this file"),
    ("volumes: [{type: nfs}]", "'nfs' is invalid for"), ("tmpfs: relative", "must be an absolute path"),
    ("privileged: true\nimage: nginx", "given twice"),
  ]) func `An invalid service key is refused with a specific message`(_ lines: String, _ words: String) throws {
    let text =
      lines.contains("image")
      ? compose(lines).replacing("    image: nginx\n    image", with: "    image") : compose(lines)
    let said = try Documents().refusal(text)
    #expect(said.contains(words), "\(said)")
  }

  @Test(arguments: [
    ("services:\n", "'services' names no service"), ("services: {web: }\n", "service web is empty"),
    ("services: [a]\n", "'services' is a list"),
    ("services: {web: {image: x}}\nservice: 1\n", "f.yaml:2:1: unknown key 'service'; did you mean services?"),
    ("services: {'a b': {image: x}}\n", "service name \"a b\" is not valid"),
    ("services: {web: {user: a}}\n", "service web has no image"),
  ])
  func `A malformed Compose file is refused with a specific message`(_ text: String, _ words: String) throws {
    let said = try Documents().refusal(text)
    #expect(said.contains(words), "\(said)")
  }
}
