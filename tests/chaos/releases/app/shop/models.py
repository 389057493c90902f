from django.db import models


class Order(models.Model):
    id = models.IntegerField(primary_key=True)
    version = models.TextField()

    class Meta:
        db_table = "orders"
