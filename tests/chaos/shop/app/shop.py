"""A shop with one table. POST /orders/ID stores an order and queues it for the worker."""
import os
import signal
import sys
import time
from contextlib import closing
from pathlib import Path

import psycopg2
import redis

if os.environ.get("BROKEN"):
    raise RuntimeError("this release does not start")


def sql(statement, *values):
    password = Path("/run/secrets/db_password").read_text()
    connection = psycopg2.connect(host="db", user="shop", password=password, connect_timeout=3, tcp_user_timeout=3000)
    with closing(connection), connection, connection.cursor() as cursor:
        cursor.execute(statement, values)


def queue():
    return redis.Redis("redis", socket_timeout=3, socket_connect_timeout=3)


def application(environ, start_response):
    status, body = "200 OK", b""
    try:
        if environ["REQUEST_METHOD"] == "POST":
            order = int(environ["PATH_INFO"].removeprefix("/orders/"))
            sql("insert into orders (id, version) values (%s, %s)", order, os.environ["VERSION"])
            queue().rpush("orders", order)
    except (psycopg2.Error, redis.RedisError) as error:
        status, body = "500 Internal Server Error", str(error).encode()
    start_response(status, [("Content-Length", str(len(body)))])
    return [body]


def migrate():
    sql("create table if not exists orders (id int primary key, version text, done bool default false)")


def work():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    while True:
        try:
            if job := queue().blpop("orders", 2):
                sql("update orders set done = true where id = %s", int(job[1]))
        except (psycopg2.Error, redis.RedisError) as error:
            print(error)
            time.sleep(1)
