import OCI

/// A well-known tool that mounts Docker's socket, and what becomes of it with Warren's read-only API.
/// docs/reference/docker-api.md has the same table.
package struct SocketTool: Sendable {
  package enum Verdict: Sendable, Equatable {
    case works
    case needsLogs
    /// Warren has the tool's feature under this command.
    case builtIn(String)
    case needsDocker
    /// A CI runner, which starts containers for its jobs.
    case needsOwnDocker
    /// The tool needs no socket and works, but Warren has its feature under this command.
    case worksBeside(String)
  }

  package let name: String
  package let verdict: Verdict
  /// The repositories of its images, in any registry.
  private let repositories: [String]

  private init(_ name: String, _ verdict: Verdict, _ repositories: String...) {
    self.name = name
    self.verdict = verdict
    self.repositories = repositories
  }

  package init?(image: String) {
    guard let repository = (try? ImageReference(image))?.repository,
      let tool = Self.all.first(where: { $0.repositories.contains(repository) })
    else { return nil }
    self = tool
  }

  static let all = [
    SocketTool("Traefik", .works, "library/traefik", "traefik/traefik"),
    SocketTool("Prometheus", .works, "prom/prometheus", "prometheus/prometheus"),
    SocketTool("Homepage", .works, "gethomepage/homepage", "benphelps/homepage"),
    SocketTool("Uptime Kuma", .works, "louislam/uptime-kuma"),
    SocketTool("Glance", .works, "glanceapp/glance"),
    SocketTool("Glances", .needsLogs, "nicolargo/glances"),
    SocketTool(
      "Beszel", .needsLogs, "henrygd/beszel-agent", "henrygd/beszel/beszel-agent", "henrygd/beszel-agent-nvidia"),
    SocketTool("Dozzle", .needsLogs, "amir20/dozzle"),
    SocketTool("Promtail", .needsLogs, "grafana/promtail"),
    SocketTool("Alloy", .needsLogs, "grafana/alloy"),
    SocketTool("Vector", .needsLogs, "timberio/vector", "vectordotdev/vector"),
    SocketTool("Telegraf", .needsLogs, "library/telegraf"),
    SocketTool(
      "Portainer", .builtIn("warren dashboard enable"), "portainer/portainer-ce", "portainer/portainer-ee",
      "portainer/portainer"),
    SocketTool("Portainer's agent", .builtIn("warren dashboard enable"), "portainer/agent"),
    SocketTool("Swarmpit", .builtIn("warren dashboard enable"), "swarmpit/swarmpit", "swarmpit/agent"),
    SocketTool("Dockge", .builtIn("warren dashboard enable"), "louislam/dockge"),
    SocketTool(
      "Watchtower", .builtIn("warren stack update"), "containrrr/watchtower", "nickfedor/watchtower",
      "nicholas-fedor/watchtower"),
    SocketTool("Shepherd", .builtIn("warren stack update"), "containrrr/shepherd", "mazzolino/shepherd"),
    SocketTool("Gantry", .builtIn("warren stack update"), "shizunge/gantry"),
    SocketTool("Diun", .builtIn("warren stack outdated"), "crazymax/diun", "crazy-max/diun"),
    SocketTool("WUD", .builtIn("warren stack outdated"), "getwud/wud", "fmartinou/whats-up-docker"),
    SocketTool("docker-volume-backup", .builtIn("warren backup add"), "offen/docker-volume-backup"),
    SocketTool("Nautical Backup", .builtIn("warren backup add"), "minituff/nautical-backup"),
    SocketTool("Ofelia", .builtIn("warren service create --schedule"), "mcuadros/ofelia", "netresearch/ofelia"),
    SocketTool(
      "swarm-cronjob", .builtIn("warren service create --schedule"), "crazymax/swarm-cronjob", "crazy-max/swarm-cronjob"
    ),
    SocketTool(
      "keepalived", .worksBeside("warren ingress enable --address"), "osixia/keepalived", "shawly/keepalived",
      "lolhens/keepalived-swarm"),
    SocketTool("Autoheal", .builtIn("warren compose up"), "willfarrell/autoheal"),
    SocketTool("cAdvisor", .builtIn("warren stats"), "cadvisor/cadvisor", "google/cadvisor"),
    SocketTool("nginx-proxy", .needsDocker, "nginxproxy/nginx-proxy", "jwilder/nginx-proxy", "nginxproxy/docker-gen"),
    SocketTool("Nextcloud AIO", .needsDocker, "nextcloud/all-in-one", "nextcloud-releases/all-in-one"),
    SocketTool("Pterodactyl Wings", .needsDocker, "pterodactyl/wings"),
    SocketTool("Komodo Periphery", .needsDocker, "moghtech/komodo-periphery"),
    SocketTool("GitLab Runner", .needsOwnDocker, "gitlab/gitlab-runner"),
    SocketTool("GitHub's runner", .needsOwnDocker, "actions/actions-runner", "myoung34/github-runner"),
    SocketTool("Gitea's runner", .needsOwnDocker, "gitea/act_runner", "forgejo/runner"),
    SocketTool("Woodpecker's agent", .needsOwnDocker, "woodpeckerci/woodpecker-agent"),
    SocketTool("Drone's runner", .needsOwnDocker, "drone/drone-runner-docker"),
  ]

  /// Why the tool does not work, and what to do; nil if it works.
  package func problem(readsLogs: Bool) -> String? {
    switch verdict {
    case .works: nil
    case .needsLogs:
      readsLogs ? nil : "\(name) gets no logs or statistics; give the service 'x-warren: {docker_logs: true}'"
    // A variant of such a tool that mounts the socket starts containers through it.
    case .builtIn(let command), .worksBeside(let command):
      "\(name) does not work on Warren's read-only Docker API; remove the service: '\(command)' has that feature"
    case .needsDocker: "\(name) does not work on Warren's read-only Docker API; it has to stay on Docker"
    case .needsOwnDocker:
      "\(name) cannot start jobs on Warren's read-only Docker API; "
        + "run a Docker of its own beside it, as in Warren's examples/runner"
    }
  }
}
