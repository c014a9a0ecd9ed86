from django.db import migrations, models


class Migration(migrations.Migration):
    operations = [migrations.CreateModel("Note", [("number", models.IntegerField(primary_key=True, serialize=False))])]
