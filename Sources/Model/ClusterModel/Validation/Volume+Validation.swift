extension ClusterVolume {
  package static func validate(name: String) throws(WarrenError) {
    if name.isName(upTo: 200, allowing: "._-@") { return }
    throw .invalid(
      "volume name \(name.quoted) is not valid", "it has other characters than are allowed, or too many",
      "use up to 200 letters, digits, dots, hyphens and underscores, beginning with a letter or digit")
  }

  /// - Throws: `invalidArgument` naming the value that is wrong.
  package func validate() throws(WarrenError) {
    try Self.validate(name: name)
    try LabelRules.validate(labels, of: "volume")
    if driver != "local" {
      throw .invalid(
        "volume driver \(driver.quoted) is not supported", "Warren has no volume plugins",
        "use local, which can mount NFS and CIFS")
    }
    try options.validate(of: name)
    try backup?.validate()
    if options.isShared, nodeID != nil, shared == nil {
      throw .invalid("volume \(name) cannot have a node", "every node mounts it", "leave --node out")
    }
  }
}

extension Mount {
  package static let propagations = ["private", "rprivate", "shared", "rshared", "slave", "rslave"]

  package static func isTmpfsOption(_ text: String) -> Bool {
    text.wholeMatch(of: /(no)?(exec|suid|dev|atime|diratime)|relatime|strictatime|(mode|uid|gid|nr_inodes)=[0-9]{1,10}/)
      != nil
      || text.wholeMatch(of: /size=[0-9]{1,3}%|nr_(inodes|blocks)=[0-9]{1,10}[kmgKMG]?|a?sync|dirsync/) != nil
  }

  func validateOptions(_ what: String) throws(WarrenError) {
    if kind != .bind, createsSource || !propagation.isEmpty {
      throw .invalid(what, "only a bind mount has create and a propagation", "leave that out")
    }
    if !recursive.isEmpty, kind != .bind || !readOnly || !["writable", "readonly"].contains(recursive) {
      throw .invalid(
        what, "only a read-only bind mount has recursive, which is writable or readonly", "change it, or leave it out")
    }
    if kind != .volume, noCopy { throw .invalid(what, "only a volume has nocopy", "leave that out") }
    if !subpath.isEmpty, kind != .volume || subpath.hasPrefix("/") || !"/\(subpath)".isCleanAbsolutePath {
      throw .invalid(what, "its subpath is not relative to the volume", "leave out a leading / and ..")
    }
    if let bad = tmpfsOptions.first(where: { kind != .tmpfs || !Self.isTmpfsOption($0) }) {
      throw .invalid(what, "\(bad.quoted) is not a tmpfs option", "use exec, suid, dev, mode=, uid= or gid=")
    }
    if kind != .tmpfs, tmpfsSizeBytes != 0 { throw .invalid(what, "only a tmpfs has a size", "leave the size out") }
    if !propagation.isEmpty, !Self.propagations.contains(propagation) {
      throw .invalid(
        what, "bad propagation \(propagation.quoted)", "use one of \(Self.propagations.joined(separator: ", "))")
    }
  }
}
