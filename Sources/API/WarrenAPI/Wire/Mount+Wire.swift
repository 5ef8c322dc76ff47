package import ClusterModel
package import WarrenProto

extension Mount {
  package init(wire: Warren_V1_Mount) throws(WarrenError) {
    self.init(
      kind: try Kind(wire: wire.kind, field: "Mount.kind"), source: wire.source, target: wire.target,
      readOnly: wire.readOnly, tmpfsSizeBytes: wire.tmpfsSizeBytes)
    (noCopy, createsSource, propagation) = (wire.noCopy, wire.create, wire.propagation)
    (subpath, tmpfsOptions) = (wire.subpath, wire.tmpfsOptions)
    recursive = wire.recursive
    unknown = UnknownFields(of: wire)
  }

  package var wire: Warren_V1_Mount {
    .with {
      $0.kind = Warren_V1_MountKind(kind)
      $0.source = source
      $0.target = target
      $0.readOnly = readOnly
      $0.tmpfsSizeBytes = tmpfsSizeBytes
      $0.noCopy = noCopy
      $0.create = createsSource
      $0.propagation = propagation
      $0.subpath = subpath
      $0.tmpfsOptions = tmpfsOptions
      $0.recursive = recursive
      $0.restore(unknown)
    }
  }
}
