import FileCopy

/// SystemPackage has a type of the same name.
typealias Inode = FileCopy.Inode
