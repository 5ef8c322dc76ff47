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
      "portainer/portainer", "portainer/agent"),
    SocketTool("Dockge", .builtIn("warren dashboard enable"), "louislam/dockge"),
    SocketTool(
      "Watchtower", .builtIn("warren stack update"), "containrrr/watchtower", "nickfedor/watchtower",
      "nicholas-fedor/watchtower"),
    SocketTool("Diun", .builtIn("warren stack outdated"), "crazymax/diun", "crazy-max/diun"),
    SocketTool("WUD", .builtIn("warren stack outdated"), "getwud/wud", "fmartinou/whats-up-docker"),
    SocketTool("docker-volume-backup", .builtIn("warren backup add"), "offen/docker-volume-backup"),
    SocketTool("Nautical Backup", .builtIn("warren backup add"), "minituff/nautical-backup"),
    SocketTool("Ofelia", .builtIn("warren service create --schedule"), "mcuadros/ofelia", "netresearch/ofelia"),
    SocketTool("Autoheal", .builtIn("warren compose up"), "willfarrell/autoheal"),
    SocketTool("cAdvisor", .builtIn("warren stats"), "cadvisor/cadvisor", "google/cadvisor"),
    SocketTool("nginx-proxy", .needsDocker, "nginxproxy/nginx-proxy", "jwilder/nginx-proxy", "nginxproxy/docker-gen"),
    SocketTool("Nextcloud AIO", .needsDocker, "nextcloud/all-in-one", "nextcloud-releases/all-in-one"),
    SocketTool("Pterodactyl Wings", .needsDocker, "pterodactyl/wings"),
    SocketTool("Komodo Periphery", .needsDocker, "moghtech/komodo-periphery"),
    SocketTool("GitLab Runner", .needsDocker, "gitlab/gitlab-runner"),
  ]

  /// Why the tool does not work, and what to do; nil if it works.
  package func problem(readsLogs: Bool) -> String? {
    switch verdict {
    case .works: nil
    case .needsLogs:
      readsLogs ? nil : "\(name) gets no logs or statistics; give the service 'x-warren: {docker_logs: true}'"
    case .builtIn(let command):
      "\(name) does not work on Warren's read-only Docker API; remove the service: '\(command)' has that feature"
    case .needsDocker: "\(name) does not work on Warren's read-only Docker API; it has to stay on Docker"
    }
  }
}
