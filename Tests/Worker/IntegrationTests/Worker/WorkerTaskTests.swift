import ClusterModel
import Foundation
import HostNetwork
import OCI
import TestKit
import Testing

@testable import Worker

/// Needs root, containerd, runc, iproute2, nftables and busybox-static.
@Suite("A worker on real containerd: tasks", .serialized) struct WorkerTaskTests {
  @Test func twoReplicasServeAPortAndLeaveNothingBehind() async throws {
    try await WorkerNode.with(1) { node in
      try await node.life { operations in
        for slot in 1...2 {
          await node.manager.assign(
            node.task(TaskID("t\(slot)"), slot: slot) {
              $0.container.args = ["/bin/sh", "-c", "hostname > /tmp/index.html; exec httpd -f -p 80 -h /tmp"]
              $0.ports = [PublishedPort(hostPort: 18471, containerPort: 80)]
            })
        }
        for slot in 1...2 {
          let status = try await node.told(.running, of: TaskID("t\(slot)"))
          #expect(status.address.hasPrefix("10.253.1.") && status.pid > 0)
          let hosts = try await operations.output(of: ["cat", "/etc/hosts"], in: TaskID("t\(slot)"))
          #expect(
            hosts.contains("\(status.address)\tweb-\(slot)") || hosts.contains("\(status.address) web-\(slot)"),
            "\(hosts)")
        }
        try await eventually("both answer on the port") {
          let answers = try await node.shell(
            "for i in 1 2 3 4; do python3 -c 'import urllib.request as u; print(u.urlopen(\"http://127.0.0.1:18471/\", timeout=2).read().decode().strip())'; done | sort -u"
          )
          return answers == "web-1\nweb-2"
        }
        for slot in 1...2 { await node.manager.want(.remove, of: TaskID("t\(slot)")) }
        try await node.nothingLeft()
      }
    }
  }

  @Test func anUnprivilegedUserCanServeOnPort80() async throws {
    try await WorkerNode.with(8) { node in
      try await node.life { _ in
        await node.manager.assign(
          node.task("t") {
            $0.container.args = ["/bin/sh", "-c", "id -u > /www/index.html; exec httpd -f -p 80 -h /www"]
            $0.container.user = "web"
            $0.container.capDrop = ["ALL"]
            $0.container.mounts = [Mount(kind: .tmpfs, target: "/www")]
            $0.ports = [PublishedPort(hostPort: 18478, containerPort: 80)]
          })
        try await node.told(.running, of: "t")
        try await eventually("it answers") {
          try await node.shell(
            "python3 -c 'import urllib.request as u; print(u.urlopen(\"http://127.0.0.1:18478/\", timeout=2).read().decode())'"
          )
            == "1000"
        }
      }
    }
  }

  @Test func aTaskWaitsWithAnExplanationIfTheNodeLacksItsPublishedAddress() async throws {
    try await WorkerNode.with(9) { node in
      try await node.life { _ in
        await node.manager.assign(
          node.task("t") { $0.ports = [PublishedPort(hostIP: "203.0.113.77", hostPort: 18479, containerPort: 80)] })
        let status = try await node.told(.waiting, of: "t")
        #expect(
          status.message.contains("does not have that address") && status.message.contains("203.0.113.77"),
          "\(status.message)")
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
      }
    }
  }

  @Test func aKilledProcessIsRestartedAndItsLogKept() async throws {
    try await WorkerNode.with(2) { node in
      try await node.life { operations in
        await node.manager.assign(node.task("t"))
        let first = try await node.told(.running, of: "t")
        try await eventually("it has written its line") { try await operations.log(of: "t") == ["up"] }
        kill(Int32(first.pid), SIGKILL)
        let second = try await node.told(.running, attempt: 1, of: "t")
        #expect(second.pid != first.pid && second.containerID == "t-1")
        #expect(second.lastExit?.code == 137 && second.lastExit?.reason == "killed by SIGKILL")
        try await eventually("the log has both attempts") { try await operations.log(of: "t") == ["up", "up"] }
        #expect(try await node.inventory() == ["container t-1", "logs t", "network t-1", "tasks t-1"])
      }
    }
  }

  @Test func aTasksExitIsReportedWithItsCodeAndReason() async throws {
    try await WorkerNode.with(3) { node in
      try await node.life { _ in
        await node.manager.assign(
          node.task("exits") {
            $0.container.args = ["/bin/sh", "-c", "exit 3"]
            $0.restart.condition = .none
          })
        await node.manager.assign(
          node.task("greedy") {
            $0.container.args = ["/bin/sh", "-c", "head -c 200m /dev/zero | tail"]
            $0.limits.memoryBytes = 16 << 20
            $0.restart.condition = .none
          })
        await node.manager.assign(
          node.task("nothing") {
            $0.container.args = ["/no/such/program"]
            $0.restart.condition = .none
          })
        #expect(try await node.told(.failed, of: "exits").lastExit?.code == 3)
        let greedy = try await node.told(.failed, of: "greedy").lastExit
        #expect(greedy?.cause == .outOfMemory)
        #expect(
          greedy?.reason.contains("out of memory") == true || greedy?.reason.contains("running out of memory") == true,
          "\(String(describing: greedy))")
        let nothing = try await node.told(.failed, of: "nothing")
        #expect(nothing.message.contains("/no/such/program"), "\(nothing.message)")
      }
    }
  }

  @Test func aTaskStaysInTheWaitingStateWhileItsImageCannotBePulled() async throws {
    try await WorkerNode.with(4) { node in
      try await node.life { _ in
        await node.manager.assign(node.task("t") { $0.container.image = "127.0.0.1:1/none:v1" })
        let status = try await node.told(.waiting, of: "t")
        #expect(status.message.contains("127.0.0.1:1"), "\(status.message)")
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
      }
    }
  }

  /// Covers a bare manifest and an index from a registry. An archive for another platform is refused when it is loaded.
  @Test func aTaskWithAnImageForAnotherPlatformIsRejected() async throws {
    var image = try TestImage.busybox(name: "test/foreign:v1")
    image.config.platform = Platform(os: "linux", architecture: "s390x")
    try await TemporaryRegistry.with { [image] registry in
      try registry.storage.put(image, repository: "test/foreign", tag: "alone")
      _ = try registry.storage.put(index: [image], repository: "test/foreign", tag: "index")
      try await WorkerNode.with(7) { node in
        try await node.life { _ in
          for tag in ["alone", "index"] {
            let task = TaskID(tag)
            await node.manager.assign(
              node.task(task) {
                $0.container.image = "\(registry.address)/test/foreign:\(tag)"
                $0.restart.condition = .none
              })
            let status = try await node.told(.rejected, of: task)
            #expect(
              status.message.contains("cannot run image") && status.message.contains("linux/s390x")
                && status.message.contains("\(Platform.current)"),
              "\(status.message)")
            await node.manager.want(.remove, of: task)
          }
          try await node.nothingLeft()
        }
      }
    }
  }

  @Test func aTaskWaitsForABusyPortAndReportsWhichProcessUsesIt() async throws {
    try await WorkerNode.with(5) { node in
      try await node.life { _ in
        let socket = try #require(Listener(port: 18475))
        await node.manager.assign(node.task("t") { $0.ports = [PublishedPort(hostPort: 18475, containerPort: 80)] })
        let status = try await node.told(.waiting, of: "t")
        #expect(status.message.contains("18475") && status.message.contains("pid \(getpid())"), "\(status.message)")
        socket.close()
        try await node.told(.running, of: "t")
      }
    }
  }

  private struct Listener {
    private let descriptor: Int32

    init?(port: UInt16) {
      descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
      var address = sockaddr_in()
      address.sin_family = sa_family_t(AF_INET)
      address.sin_port = port.bigEndian
      let size = socklen_t(MemoryLayout<sockaddr_in>.size)
      let bound = withUnsafePointer(to: &address) {
        $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { bind(descriptor, $0, size) }
      }
      guard bound == 0, listen(descriptor, 1) == 0 else { return nil }
    }

    func close() { _ = Glibc.close(descriptor) }
  }

  @Test func aHungContainerdMakesAHealthCheckThrowRatherThanReportTheTaskAsUnhealthy() async throws {
    try await WorkerNode.with(23) { node in
      try await node.life { _ in
        let task = node.task("t")
        await node.manager.assign(task)
        try await node.told(.running, of: "t")
        let (runtime, container) = (try node.runtime(), TaskContainer(task: task, attempt: 0))
        #expect(try await runtime.probe(container, HealthCheck(.exec(["true"])), for: .liveness).isSuccess)
        let daemon = try node.box.daemonProcess
        kill(daemon, SIGSTOP)
        await #expect(throws: WarrenError.self) {
          try await runtime.probe(container, HealthCheck(.exec(["true"])), for: .liveness)
        }
        kill(daemon, SIGCONT)
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
      }
    }
  }

  /// A published port leads to the container's address.
  @Test func aServerListeningOnlyOnLoopbackPassesLivenessButFailsReadinessOnAPublishedPort() async throws {
    try await WorkerNode.with(25) { node in
      try await node.life { _ in
        var task = node.task("t") {
          $0.container.args = ["/bin/sh", "-c", "httpd -p 127.0.0.1:81 -h /tmp; exec httpd -f -p 127.0.0.1:80 -h /tmp"]
          $0.ports = [PublishedPort(hostPort: 18513, containerPort: 80)]
        }
        await node.manager.assign(task)
        task.status = try await node.told(.running, of: "t")
        let (runtime, container) = (try node.runtime(), TaskContainer(task: task, attempt: 0))
        try await eventually("it is alive") {
          try await runtime.probe(container, HealthCheck(.tcp(port: 80)), for: .liveness).isSuccess
        }
        #expect(try await !runtime.probe(container, HealthCheck(.tcp(port: 80)), for: .readiness).isSuccess)
        #expect(
          try await runtime.probe(container, HealthCheck(.tcp(port: 81)), for: .readiness).isSuccess,
          "that one is not published")
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
      }
    }
  }

  /// A client that keeps its port and never pauses is one flow, which the kernel would keep on its first task.
  @Test func aUDPFlowMovesToAnotherTaskWhenItsTaskBecomesUnready() async throws {
    try await WorkerNode.with(26) { node in
      let reconcilers = try node.reconcilers()
      let network = try node.network()
      _ = try await reconcilers.restore([])
      let client = """
        import socket, sys
        s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.bind(("127.0.0.1", 18515)); s.settimeout(0.1)
        for i in range(100):
          s.sendto(b"?", ("127.0.0.1", 18514))
          try: answer = s.recv(9).decode()
          except OSError: continue
          if answer == sys.argv[1]: print(answer); break
        """
      try await withThrowingTaskGroup(of: Void.self) { group in
        var containers: [TaskContainer] = []
        for id in ["a", "b"] {
          var task = node.task(TaskID(id)) {
            $0.ports = [PublishedPort(hostPort: 18514, containerPort: 53, transport: .udp)]
          }
          task.status.address = try await network.attach("\(id)-0").address
          containers.append(TaskContainer(task: task, attempt: 0))
          let server = """
            import socket
            s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.bind(("", 53))
            while True: s.sendto(b"\(id)", s.recvfrom(9)[1])
            """
          group.addTask {
            _ = try? await Tool.run(
              "ip", ["netns", "exec", "\(node.bridge)-\(id)-0", "python3", "-c", server], timeout: .seconds(3600))
          }
        }
        try await reconcilers.transition(containers[0], to: .serving)
        #expect(try await Tool.run("python3", ["-c", client, "a"]).output == "a\n")
        try await reconcilers.transition(containers[1], to: .serving)
        try await reconcilers.transition(containers[0], to: .notServing)
        #expect(try await Tool.run("python3", ["-c", client, "b"]).output == "b\n")
        group.cancelAll()
      }
    }
  }

  /// A file server that is gone may delay its own task, but must not hold a creation slot that other tasks need.
  @Test func aMissingBindMountSourceIsReportedBeforeTheTaskWaitsItsTurnToCreateAContainer() async throws {
    try await WorkerNode.with(24) { node in
      try await node.life { _ in
        let reconcilers = try node.reconcilers(parallelCreations: 0)
        let task = node.task("t") { $0.container.mounts = [Mount(kind: .bind, source: "/no/such", target: "/x")] }
        let error = await #expect(throws: WarrenError.self) {
          try await withDeadline(.seconds(60)) {
            let request = ContainerRequest(container: TaskContainer(task: task, attempt: 0)) { _ in }
            return try await reconcilers.prepare(request) { _ in CreatedContainer(address: "") }
          }
        }
        #expect(error?.message.contains("there is no /no/such") == true, "\(error?.message ?? "")")
      }
    }
  }

  @Test func aTaskCanUseTheHostsNetwork() async throws {
    try await WorkerNode.with(6) { node in
      try await node.life { operations in
        await node.manager.assign(
          node.task("t") {
            $0.network = .host
            // The task listens on the port itself, so no rule leads to it, even when it becomes ready.
            $0.ports = [PublishedPort(hostPort: 18511, containerPort: 18511)]
            $0.readiness = HealthCheck(.exec(["true"]))
          })
        try await eventually("it is ready") { await node.manager.status("t")?.isUp == true }
        #expect(await node.manager.status("t")?.address.isEmpty == true)
        let own = try await node.shell("readlink /proc/self/ns/net")
        #expect(try await operations.output(of: ["ls", "-l", "/proc/1/ns/net"], in: "t").contains(own))
        #expect(try await node.inventory() == ["container t-0", "logs t", "tasks t-0"])
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
      }
    }
  }
}
