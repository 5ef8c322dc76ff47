package import ClusterModel
import Deploying
import Foundation
import ProgramSupport

/// The owner's git checkout, as far as it is known without running git.
package struct Checkout: Sendable {
  /// The top of the working tree, without symbolic links.
  package let path: String
  let owner: Account

  var gitDirectory: String { "\(path)/.git" }
  var passLock: String { "\(gitDirectory)/warren-pass.lock" }
  /// A deploy is a process of its own, and outlives a pass that is killed.
  var deployLock: String { "\(gitDirectory)/warren-deploy.lock" }
  /// The temporary files of passes, such as the export of a commit.
  var passDirectory: String { "\(gitDirectory)/warren-pass" }
  /// The record of each `FileSwitch` that has not ended.
  var switchDirectory: String { "\(gitDirectory)/warren-switch" }
  /// For each stack that waits, the reasons that a pass has shown.
  var shownDirectory: String { "\(gitDirectory)/warren-shown" }
  /// Copies of the files that a pass has replaced or deleted, and that git does not hold.
  var keptDirectory: String { "\(gitDirectory)/warren-kept" }

  /// - Throws: unless `directory` is the top of a working tree that has its own `.git` directory.
  package init(_ directory: String) throws(WarrenError) {
    path = Self.absolute(directory)
    var status = stat()
    guard stat(path, &status) == 0 else {
      throw WarrenError(.notFound, "\(path) cannot be followed; \(String(cString: strerror(errno))); check the path")
    }
    guard let top = GitCommit.checkout(containing: path) else {
      throw WarrenError(.invalidArgument, "\(path) is not a git checkout; clone the repository, and deploy from there")
    }
    guard top == path else {
      throw WarrenError(.invalidArgument, "\(path) is only a part of a checkout; follow all of it: \(top)")
    }
    guard lstat("\(path)/.git", &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
      throw WarrenError(.invalidArgument, "\(path) is a linked working tree or a submodule; follow a clone instead")
    }
    owner = Account(status.st_uid)
  }

  package static func absolute(_ directory: String) -> String {
    (directory.hasPrefix("/") ? directory : "\(FileManager.default.currentDirectoryPath)/\(directory)").realPath
  }

  /// git runs programs that its configuration names, so a pass by anyone else would give the owner that user's rights.
  func requireOwner() throws(WarrenError) {
    guard geteuid() != owner.id else { return }
    throw WarrenError(
      .permissionDenied,
      "\(path) belongs to \(owner.name), and a pass runs only as its owner; nothing was changed; "
        + "run it as \(owner.name), who has to be an administrator")
  }

  func name(of file: String) -> String { String(file.trimmingPrefix("\(path)/")) }
}
