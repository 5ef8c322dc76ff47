# shellcheck shell=bash
# A port of Swarm's routing mesh, which needs IPVS. It is 8080, so Swarm also holds the usual port of Warren's API.
require "a fresh VM boots" vm_boot_fresh
require "Docker starts" guest start_docker false
require "a Swarm runs a stack" guest swarm_runs_site
require "the routing mesh serves its port" port_answers 8080
require "the package installs" guest install_package
require "a cluster begins beside Swarm" guest init_cluster
check "on its second ports" guest has_second_ports
require "takeover --swarm moves the stack" guest take_site_over
check "Warren serves the port, with the data" port_answers 8080
check "and Swarm has stopped" guest swarm_has_stopped
require "the undo" guest return_site
check "Swarm serves the port again, with what Warren's container wrote" guest swarm_serves_site
