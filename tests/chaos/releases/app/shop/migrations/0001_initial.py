from django.db import migrations, models


class Migration(migrations.Migration):
    operations = [
        migrations.CreateModel(
            "Order",
            [("id", models.IntegerField(primary_key=True)), ("version", models.TextField())],
            {"db_table": "orders"},
        )
    ]
