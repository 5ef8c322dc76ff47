import ClusterModel
import Testing

@testable import DockerCommands
@testable import Manifests
@testable import WarrenCommands

/// What a Compose file can say about a container, `docker run` can say with Docker's flag for it.
struct DockerRunFlagTests {
  private static let flagsByKey = [
    "annotations": "--annotation a=b", "cap_add": "--cap-add NET_ADMIN", "cap_drop": "--cap-drop ALL",
    "cgroup": "--cgroupns private", "container_name": "--name other",
    "cpu_period": "--cpu-period 50000 --cpu-quota 1000",
    "cpu_quota": "--cpu-quota 1000", "cpu_shares": "-c 512", "cpus": "--cpus 0.5",
    "device_cgroup_rules": "--device-cgroup-rule c·189:*·rmw", "devices": "--device /dev/fuse", "dns": "--dns 1.1.1.1",
    "dns_opt": "--dns-option ndots:2", "dns_search": "--dns-search lan", "domainname": "--domainname lan",
    "entrypoint": "--entrypoint sh", "env_file": "--env-file /dev/null", "environment": "-e A=b",
    "expose": "--expose 80-81", "external_links": "--link db", "extra_hosts": "--add-host a:1.2.3.4",
    "gpus": "--gpus all", "group_add": "--group-add audio", "healthcheck": "--health-cmd true", "hostname": "-h inner",
    "init": "--init", "ipc": "--ipc host", "label_file": "--label-file /dev/null", "labels": "-l key",
    "links": "--link db:sql", "logging": "--log-opt max-size=1m", "mem_limit": "-m 64m",
    "mem_reservation": "--memory-reservation 32m", "mem_swappiness": "--memory-swappiness 0",
    "memswap_limit": "-m 64m --memory-swap -1", "network_mode": "--network container:vpn",
    "networks": "--network back --network-alias sql --ip 172.20.0.5", "oom_score_adj": "--oom-score-adj -500",
    "pid": "--pid host", "pids_limit": "--pids-limit 9", "platform": "--platform linux/arm64",
    "ports": "-p 3000-3002:3000-3002/udp -p 127.0.0.1::80", "privileged": "--privileged",
    "pull_policy": "--pull always",
    "read_only": "--read-only", "restart": "--restart always", "runtime": "--runtime nvidia",
    "security_opt": "--security-opt no-new-privileges:true", "shm_size": "--shm-size 1g", "stdin_open": "-i",
    "stop_grace_period": "--stop-timeout 60", "stop_signal": "--stop-signal INT",
    "sysctls": "--sysctl net.ipv4.ip_forward=1", "tmpfs": "--tmpfs /run", "tty": "-t", "ulimits": "--ulimit nofile=9",
    "user": "-u app", "userns_mode": "--userns host", "volumes": "-v data:/data", "volumes_from": "--volumes-from db",
    "working_dir": "-w /srv",
  ]
  /// Keys that are arguments of `docker run`, that it has no flag for, or whose flag is for Windows.
  private static let keysWithoutFlag: Set = [
    "image", "command", "attach", "build", "configs", "depends_on", "deploy", "develop", "post_start", "pre_stop",
    "profiles", "pull_refresh_after", "scale", "secrets", "cpu_count", "cpu_percent", "isolation", "pre_start",
  ]
  /// Keys whose flags have no effect, name an empty file, or need the cluster's containers.
  private static let keysOutsideSpec: Set = [
    "annotations", "cgroup", "mem_swappiness", "userns_mode", "env_file", "label_file", "external_links", "links",
    "volumes_from",
  ]

  private func spec(_ flags: String, verb: String = "run") async throws -> ServiceSpec {
    let words = "docker \(verb) --name web \(flags) box".split(separator: " ").map { $0.replacing("·", with: " ") }
    let command = try await WarrenMain.parse(words.map(String.init))
    return try #require((command as? DockerRun)?.flags ?? (command as? DockerCreate)?.flags).spec()
  }

  @Test func `Every key that Warren accepts in a Compose file is listed here`() {
    let accepted = ComposeService.otherKeys.filter { _, rule in
      if case .unsupported(_, let harmless) = rule { harmless != ["", "false"] } else { true }
    }
    let setters = [ComposeService.setters, ComposeService.optionSetters, ComposeService.stackSetters]
    let keys = Set(setters.flatMap(\.keys) + accepted.keys + ["networks", "cpu_quota"])
    #expect(keys.symmetricDifference(Self.keysWithoutFlag.union(Self.flagsByKey.keys)) == [])
  }

  @Test(arguments: ["run", "create"]) func `The flag of each key is accepted and takes effect`(verb: String)
    async throws
  {
    let plain = try await spec("")
    for (key, flags) in Self.flagsByKey {
      #expect(try await (spec(flags, verb: verb) == plain) == Self.keysOutsideSpec.contains(key), "\(key)")
    }
  }

  @Test func `Flags keep the defaults and units of docker run`() async throws {
    #expect(try await spec("").task.container.allowNewPrivileges)
    let task = try await spec("--security-opt no-new-privileges --stop-timeout 60 -l key -p 81-82:91-92 -p 7").task
    #expect(!task.container.allowNewPrivileges && task.container.stopGrace == .seconds(60))
    #expect(task.container.labels == ["key": ""])
    #expect(task.ports.map { [$0.hostPort, $0.containerPort] } == [[81, 91], [82, 92], [0, 7]])
  }

  @Test(arguments: ["--ip 172.20.0.5", "-p 1-3:1-2", "--memory-swap 1g", "--stop-timeout 1m", "--userns keep-id"])
  func `A flag that cannot be followed is refused`(flags: String) async {
    await #expect(throws: (any Error).self) { _ = try await spec(flags) }
  }
}
