package import ClusterModel
package import WarrenProto

extension FileTree {
  package init(wire: Warren_V1_FileTree) throws(WarrenError) {
    self.init()
    for file in wire.files {
      let kind = try SyncedFile.Kind(wire: file.kind, field: "SyncedFile.kind")
      self[file.path] = SyncedFile(kind, size: file.size, digest: file.digest, mode: file.mode)
    }
  }

  package var wire: Warren_V1_FileTree {
    var tree = Warren_V1_FileTree()
    tree.files = map { path, file in
      .with {
        $0.path = path
        $0.kind = Warren_V1_SyncedFileKind(file.kind)
        $0.size = file.size
        $0.digest = file.digest
        $0.mode = file.mode
      }
    }
    return tree
  }
}

extension FileSync {
  package init(wire: Warren_V1_FileSync) throws(WarrenError) {
    self.init()
    files = try FileTree(wire: wire.tree)
    for (path, rule) in wire.rules { rules[path] = try Rule(wire: rule, field: "FileSync.rules") }
    contents = wire.contents
    isDryRun = wire.dryRun
    dataID = wire.dataID
    isExclusive = wire.exclusive
    displaced = VolumeCopy(wire: wire.displaced)
  }

  package var wire: Warren_V1_FileSync {
    .with {
      $0.tree = files.wire
      $0.rules = rules.mapValues { Warren_V1_SyncRule($0) }
      $0.contents = contents
      $0.dryRun = isDryRun
      $0.dataID = dataID
      $0.exclusive = isExclusive
      if displaced != FileSync().displaced { $0.displaced = displaced.wire }
    }
  }
}

extension FileSyncReport {
  package init(wire: Warren_V1_FileSyncReport) {
    self.init()
    written = wire.written
    removed = wire.removed
    conflicts = wire.conflicts
    kept = wire.kept
    changedInCluster = wire.changedInCluster
    displaced = wire.displaced
    replacesDatabase = wire.replacesDatabase
    changesAnything = wire.changesAnything
  }

  package var wire: Warren_V1_FileSyncReport {
    .with {
      $0.written = written
      $0.removed = removed
      $0.conflicts = conflicts
      $0.kept = kept
      $0.changedInCluster = changedInCluster
      $0.displaced = displaced
      $0.replacesDatabase = replacesDatabase
      $0.changesAnything = changesAnything
    }
  }
}

extension MountChange {
  package init(wire: Warren_V1_MountChange) throws(WarrenError) {
    self.init(service: wire.service, target: wire.target, node: NodeID(wire.nodeID))
    sync = try FileSync(wire: wire.sync)
    contents = Array(wire.contents)
    isNew = wire.isNew
  }

  package var wire: Warren_V1_MountChange {
    .with {
      $0.service = service
      $0.target = target
      $0.nodeID = node.rawValue
      $0.sync = sync.wire
      $0.contents = .init(contents)
      $0.isNew = isNew
    }
  }
}
