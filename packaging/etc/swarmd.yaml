# swarmd configuration. Each key has the same name as a flag (see swarmd --help). Flags override this file.
# Commented-out keys show the defaults.
#
# Validate a change: swarmd --check-config
# Apply it:          systemctl restart skep    (containers keep running)

# Directories for persistent data and for sockets, and the parent cgroup of containers.
#data-root: /var/lib/skep
#run-root: /run/skep
#cgroup-parent: /skep

# Node name, addresses and engine labels. Defaults: the system hostname, and the address that swarm init or join detects.
#hostname:
#advertise-addr:
#data-path-addr:
#label: []
#  - zone=a

# Listen addresses of the manager: for cluster traffic, and for the console and REST API.
#listen-addr: 0.0.0.0:2377
#api-addr: 0.0.0.0:8377

# Manager. Defaults: the installed manager and console, the user skep, and an embedded PostgreSQL history database.
#manager-bin:
#manager-user:
#console-dir:
#database-url:
#no-database: false

# Group that can use the API sockets. Its members have root access to this host. Default: root only.
#socket-group:
# Additional path for the Docker API socket. "auto" uses /var/run/docker.sock, unless Docker is installed.
docker-socket: auto

# Registries. The proxies default to HTTP_PROXY, HTTPS_PROXY and NO_PROXY in the environment of swarmd.
#insecure-registry: []
#registry-mirror: []
#  - https://mirror.example
#  - ghcr.io=https://ghcr-mirror.example
#registry-certs: /etc/docker/certs.d
#http-proxy:
#https-proxy:
#no-proxy:

# Directories with the sockets and spec files of volume plugins.
#plugin-dir: [/run/docker/plugins, /etc/docker/plugins, /usr/lib/docker/plugins]

# DNS servers for containers. Default: the host's DNS servers.
#dns: []
# Addresses that tasks and builds cannot reach, besides those of well-known cloud metadata services.
#metadata-address: []
# Maximum number of task containers that start concurrently.
#parallel-starts: 6
# Disk usage in percent at which image garbage collection starts and stops, or "off".
#image-gc: 90:80
# Time after their last use at which obsolete images and build cache are removed, or "off".
#image-gc-age: 7d
# Size limit of the build cache.
#build-cache-size: 10g
# UDP port for encrypted overlay networks. 0 keeps their containers off this node.
#wireguard-port: 7947
# Port that serves images and volume data to other nodes. 0 disables it.
#image-port: 7946
# Total bandwidth for serving images, in bytes per second, such as 50m. 0 is unlimited.
#image-rate: 0
# Run containers in a user namespace: "default", USER[:GROUP] or UID[:GID].
#userns-remap:

# Program that installs a package for swarm upgrade. It receives the path of the package.
# Default: apt, or the tarball's install.sh.
#upgrade-command:

# Log driver of new containers that do not specify one, and its default options.
#log-driver: json-file
#log-opt: []
#  - max-size=10m

# One of debug, info, warn and error.
#log-level: info
