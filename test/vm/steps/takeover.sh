# shellcheck shell=bash disable=SC2154
# Docker stays enabled, so that a later reboot starts it before Warren, as on a server that has both.
if [ "$system" = debian-unstable ]; then
  require "Docker starts, with the containerd image store" guest start_docker true
else
  require "Docker starts, with its classic image store" guest start_docker false
fi
require "Docker Compose runs a project" guest docker_runs_notes
check "Docker uses the machine's containerd" guest docker_shares_containerd
require "the project has data" guest write_data
check "compose up --from-docker takes it over" guest take_over
check "Docker's container is stopped for good" guest docker_has_stopped
check "the data is the same" guest has_same_data
check "what the container wrote at its stop is there too" guest has_last_write
check "the project's port answers" port_answers 8089
check "a project with a build deploys" guest deploy_built
check "its port answers" port_answers 8090
check "both projects are removed" guest remove_projects
