# Three nodes on three clients of a Nomad cluster. They find each other by Consul. Build the image in a clone, and start them:
#   docker build --platform linux/amd64 -t registry.example/tutti:0.10.0 . && docker push registry.example/tutti:0.10.0
#   nomad var put nomad/jobs/tutti cluster_secret=$(openssl rand -hex 16) api_token=$(openssl rand -hex 16)
#   nomad job run -var image=registry.example/tutti:0.10.0 tutti.nomad.hcl
# The cluster's secret encrypts the traffic between the nodes. If others can read the traffic to the API, also set up
# HTTPS as in docs/reference/security.md.
# Before the start, configure on each client which node it runs (a, b or c), and a folder for its data that user 1000 can
# write to:
#   client {
#     meta { tutti = "a" }
#     host_volume "tutti" { path = "/srv/tutti" }
#   }
# Before you drain a client, read "Draining Nomad clients" in docs/reference/operation.md. Before you change the image, read
# docs/upgrading.md.
variable "image" {
  type        = string
  description = "An image of tutti that the machines can pull."
}

job "tutti" {
  type = "service"

  group "nodes" {
    count = 3

    # The log of a node is on the disk of its client, so Nomad may start the node only there. If a client is lost or
    # drained, its node waits until the client or its replacement is available.
    constraint {
      attribute = "${meta.tutti}"
      operator  = "set_contains_any"
      value     = "a,b,c"
    }
    constraint {
      attribute = "${meta.tutti}"
      operator  = "distinct_property"
      value     = "1"
    }

    volume "data" {
      type      = "host"
      source    = "tutti"
      read_only = false
    }

    # Three nodes need a majority of two, so a second drain waits for the node of the first one, at most until its
    # deadline.
    migrate {
      max_parallel = 1
    }

    # Update one node at a time, and wait until it is healthy.
    update {
      max_parallel     = 1
      min_healthy_time = "10s"
    }

    network {
      mode = "host"
      port "raft" { static = 7000 }
      port "api" { static = 8080 }
    }

    # Deployments and drains wait for this check. It restarts nothing, since a node without a majority must keep waiting.
    service {
      name     = "tutti"
      provider = "nomad"
      port     = "api"
      check {
        type     = "http"
        path     = "/ready"
        interval = "2s"
        timeout  = "2s"
      }
    }

    task "node" {
      driver = "docker"
      # Gives the node time to hand over its leadership, its load and its results.
      kill_timeout = "30s"

      config {
        image           = var.image
        network_mode    = "host"
        init            = true
        readonly_rootfs = true
        cap_drop        = ["all"]
        ports           = ["raft", "api"]
        mount {
          type   = "tmpfs"
          target = "/tmp"
        }
      }

      volume_mount {
        volume      = "data"
        destination = "/data"
      }

      env {
        DISCOVERY_MODE        = "consul"
        CONSUL_ADDR           = "127.0.0.1:8500"
        CLUSTER_EXPECT_NODES  = "3"
        CLUSTER_BIND_ADDR     = "${NOMAD_ADDR_raft}"
        CLUSTER_HEALTH_ADDR   = "${NOMAD_ADDR_api}"
        CLUSTER_NODE_ID       = "${meta.tutti}"
        CLUSTER_REGION        = "${node.datacenter}"
        CLUSTER_CONFIG_SOURCE = "consul-kv"
        CLUSTER_SECRET_FILE   = "${NOMAD_SECRETS_DIR}/cluster-secret"
        API_AUTH_TOKEN_FILE   = "${NOMAD_SECRETS_DIR}/api-token"
      }

      template {
        destination = "secrets/cluster-secret"
        data        = "{{ with nomadVar \"nomad/jobs/tutti\" }}{{ .cluster_secret }}{{ end }}"
        perms       = "0400"
        uid         = 1000
        gid         = 1000
      }
      template {
        destination = "secrets/api-token"
        data        = "{{ with nomadVar \"nomad/jobs/tutti\" }}{{ .api_token }}{{ end }}"
        perms       = "0400"
        uid         = 1000
        gid         = 1000
      }

      resources {
        cores  = 2
        memory = 1024
      }
    }
  }
}
