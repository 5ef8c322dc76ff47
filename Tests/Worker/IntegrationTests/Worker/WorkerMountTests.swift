import ClusterModel
import Foundation
import TestKit
import Testing
import Worker
import WorkerTestKit

/// Needs `/dev/fuse`, and what `WorkerTaskTests` needs.
@Suite("A worker on real containerd: mounts", .serialized) struct WorkerMountTests {
  private func task(
    _ id: TaskID, on node: WorkerNode, volume options: [String: String] = [:], noCopy: Bool = false
  ) -> ClusterTask {
    var volume = ClusterVolume(id: VolumeID("v-\(id)"), name: "\(id)")
    volume.options = VolumeOptions(options)
    var mount = Mount(kind: .volume, source: volume.name, target: "/data")
    mount.noCopy = noCopy
    var task = node.task(id) { $0.container.mounts = [mount] }
    task.volumes = [VolumeBinding(volume, at: "/data", pins: true)]
    return task
  }

  @Test func nocopyLeavesANewVolumeEmpty() async throws {
    try await WorkerNode.with(27) { node in
      _ = try await node.box.busybox(extra: ["data/seed": "from the image"])
      try await node.life { operations in
        await node.manager.assign(task("copy", on: node))
        await node.manager.assign(task("nocopy", on: node, noCopy: true))
        for id: TaskID in ["copy", "nocopy"] {
          try await node.told(.running, of: id)
          _ = try await operations.output(of: ["touch", "/data/own"], in: id)
        }
        #expect(try await operations.output(of: ["ls", "/data"], in: "copy") == "own\nseed\n")
        #expect(try await operations.output(of: ["ls", "/data"], in: "nocopy") == "own\n")
        #expect(try await node.shell("ls \(node.dataDirectory)/volumes/v-nocopy/data") == "own")
      }
    }
  }

  @Test func aBindMountPropagatesSubmountsAccordingToItsPropagationMode() async throws {
    let source = "/tmp/warren-propagation-\(UUID().uuidString)"
    let modes = ["", "private", "rprivate", "slave", "rslave", "shared", "rshared"]
    try await WorkerNode.with(28) { node in
      defer {
        umount2(source, Int32(MNT_DETACH))
        rmdir(source)
      }
      _ = try await node.shell("mkdir \(source) && mount -t tmpfs --make-shared tmpfs \(source)")
      try await node.life { operations in
        for mode in modes {
          var mount = Mount(kind: .bind, source: source, target: "/mnt")
          mount.propagation = mode
          await node.manager.assign(
            node.task(TaskID("t\(mode)")) {
              $0.container.mounts = [mount]
              $0.container.options.isPrivileged = true
            })
        }
        for mode in modes { try await node.told(.running, of: TaskID("t\(mode)")) }
        let mounting = { (path: String) in
          "busybox mkdir \(path) && busybox mount -t tmpfs tmpfs \(path) && touch \(path)/file && echo mounted"
        }
        #expect(try await node.shell(mounting("\(source)/node")) == "mounted")
        for mode in modes {
          let id = TaskID("t\(mode)")
          let reachesContainer = try await operations.output(of: ["ls", "/mnt/node"], in: id) == "file\n"
          #expect(reachesContainer == (mode.hasSuffix("slave") || mode.hasSuffix("shared")), "\(id)")
          #expect(try await operations.output(of: ["sh", "-c", mounting("/mnt/\(id)")], in: id) == "mounted\n")
          let reachesNode = try await node.shell("ls \(source)/\(id)") == "file"
          #expect(reachesNode == mode.hasSuffix("shared"), "\(id)")
        }
        for mode in modes { await node.manager.want(.remove, of: TaskID("t\(mode)")) }
        try await node.nothingLeft()
        #expect(try await node.shell("ls \(source)/node") == "file", "the node keeps its own mounts")
      }
    }
  }

  @Test func theMountsBelowAReadOnlyMountAreReadOnly() async throws {
    let source = "/tmp/warren-read-only-\(UUID().uuidString)"
    try await WorkerNode.with(41) { node in
      defer {
        umount2(source, Int32(MNT_DETACH))
        rmdir(source)
      }
      _ = try await node.shell(
        "mkdir \(source) && mount -t tmpfs tmpfs \(source) && cd \(source) && mkdir -p own top/below top/own "
          + "&& mount -t tmpfs tmpfs top/below && echo kept >top/below/file")
      var task = task("t", on: node, volume: ["type": "none", "o": "ro,rbind", "device": "\(source)/top"])
      var part = Mount(kind: .volume, source: "t", target: "/part", readOnly: true)
      part.subpath = "top"
      var file = Mount(kind: .volume, source: "t", target: "/file")
      file.subpath = "top/below/file"
      var whole = ClusterVolume(id: "whole", name: "whole")
      whole.options = VolumeOptions(["type": "none", "o": "rbind", "device": source])
      task.volumes += [part, file].map { VolumeBinding(whole, at: $0.target, pins: true) }
      var writable = Mount(kind: .bind, source: "\(source)/top", target: "/writable", readOnly: true)
      writable.recursive = "writable"
      task.spec.container.mounts += [
        part, file, writable, Mount(kind: .bind, source: "\(source)/top", target: "/bind", readOnly: true),
        Mount(kind: .bind, source: "\(source)/own", target: "/bind/own"),
      ]
      try await node.life { [task] operations in
        await node.manager.assign(task)
        try await node.told(.running, of: "t")
        let script = """
          for top in bind data part writable; do
            cat /$top/below/file
            for path in $top $top/below $top/own; do touch /$path/new 2>/dev/null && echo $path; done
          done
          cat /file
          """
        let output = try await operations.output(of: ["sh", "-c", script], in: "t")
        #expect(output == "kept\nbind/own\nkept\nkept\nkept\nwritable/below\nkept\n")
        #expect(try await node.shell("cd \(source)/top/below && touch node && ls") == "file\nnew\nnode")
        await node.manager.want(.remove, of: "t")
        try await node.nothingLeft()
      }
    }
  }

  /// More tasks hang than may be created at once, and more than the process has threads for async work.
  @Test func aMountThatHangsHoldsUpOnlyItsOwnTask() async throws {
    try await WorkerNode.with(29) { node in
      try await HungFileSystem.with { hung in
        try await node.life { operations in
          var reasons: [TaskID: String] = [:]
          for number in 1...10 {
            let options = ["type": "none", "o": "bind", "device": "\(hung)/export"]
            await node.manager.assign(task(TaskID("volume\(number)"), on: node, volume: options))
            reasons[TaskID("volume\(number)")] = "waiting for the server of volume volume\(number)"
            let bind = Mount(kind: .bind, source: "\(hung)/path", target: "/data")
            await node.manager.assign(node.task(TaskID("bind\(number)")) { $0.container.mounts = [bind] })
            reasons[TaskID("bind\(number)")] = "waiting for the file system of \(hung)/path"
          }
          for (id, reason) in reasons {
            try await eventually("\(id) says why it waits") { await node.manager.status(id)?.message == reason }
          }
          var other = task("other", on: node)
          other.spec.container.mounts.append(Mount(kind: .bind, source: "/usr/share", target: "/share", readOnly: true))
          await node.manager.assign(other)
          try await node.told(.running, attempt: 0, of: "other")
          #expect(try await operations.output(of: ["echo", "up"], in: "other") == "up\n")
          #expect(await node.manager.status("volume1")?.attempt == 0, "the other task did not wait for its timeout")
          #expect(try await node.box.containers.list().map(\.id) == ["other-0"])
          for id in reasons.keys + ["other"] { await node.manager.want(.remove, of: id) }
          try await eventually("all are removed while it still hangs") { await node.manager.tasks.isEmpty }
          try await node.nothingLeft()
        }
      }
    }
  }
}
