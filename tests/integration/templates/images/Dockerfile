# Test images for the templates. Each stage has the name of the repository that it replaces, and implements
# the part of its documented interface that the templates use.

FROM debian-programs AS base
RUN ["/bin/busybox", "--install", "-s", "/bin"]
RUN mkdir -p /etc /run /tmp && chmod 1777 /tmp \
  && for user in root:0 www-data:33 postgres:70 mysql:998 redis:999 nobody:65534; do \
    echo "${user%:*}:x:${user#*:}:${user#*:}::/tmp:/bin/sh" >>/etc/passwd; \
    echo "${user%:*}:x:${user#*:}:" >>/etc/group; \
  done
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin

FROM base AS nginx
COPY nginx/nginx.conf /etc/nginx/
RUN mkdir -p /var/lib/nginx
STOPSIGNAL SIGQUIT
CMD ["nginx", "-g", "daemon off;"]

FROM base AS caddy
ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]

FROM base AS redis
COPY redis /usr/local/bin/
WORKDIR /data
ENTRYPOINT ["docker-entrypoint.sh"]

FROM base AS postgres
COPY postgres /usr/local/bin/
RUN mkdir -pm 777 /var/run/postgresql
ENV PATH=$PATH:/usr/lib/postgresql/15/bin PGDATA=/var/lib/postgresql/data
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]

FROM base AS mariadb
COPY mariadb/*.sh /usr/local/bin/
COPY mariadb/my.cnf /etc/
RUN mkdir -pm 777 /run/mysqld
ENTRYPOINT ["docker-entrypoint.sh"]

FROM base AS wordpress
COPY wordpress/docker-entrypoint.sh /usr/local/bin/
COPY wordpress/apache2.conf wordpress/php.ini /etc/
COPY wordpress/wp-config.php /usr/share/wordpress/
STOPSIGNAL SIGWINCH
ENTRYPOINT ["docker-entrypoint.sh"]

# Debian has no Matomo. Its Apache serves a stub, which shows who can reach the installer.
FROM wordpress AS matomo
RUN mkdir -p /var/www/html/config && touch /var/www/html/index.php /var/www/html/matomo.js

FROM base AS prometheus
RUN mkdir /prometheus && chown nobody:nobody /prometheus
USER nobody
CMD ["prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]

FROM base AS node-exporter
USER nobody
CMD ["prometheus-node-exporter"]

# Debian has no Grafana. This stub only passes the health check, so that the stack can converge.
FROM base AS grafana
RUN mkdir -p /www/api && touch /www/api/health
STOPSIGNAL SIGKILL
CMD ["httpd", "-f", "-p", "3000", "-h", "/www"]
