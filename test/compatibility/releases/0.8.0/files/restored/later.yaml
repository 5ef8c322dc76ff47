# What was deployed after the backup. It replaces the task of `chosen`, and takes `path` to w3.
services:
  chosen: {environment: [RELEASE=2]}
  path: {deploy: {placement: {constraints: [node.id==w3]}}}
