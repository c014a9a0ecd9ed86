FROM registry.example.org/django
ENV DJANGO_SETTINGS_MODULE=notes.settings PYTHONPATH=/app
COPY . /app
