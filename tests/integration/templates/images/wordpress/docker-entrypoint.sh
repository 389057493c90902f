#!/bin/sh -e
if [ ! -f /var/www/html/index.php ]; then
  chown www-data:www-data /var/www/html
  su www-data -c 'cp -r /usr/share/wordpress/. /var/www/html'
fi
exec apache2 -d /tmp -f /etc/apache2.conf -D FOREGROUND
