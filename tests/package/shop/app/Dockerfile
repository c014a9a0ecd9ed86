FROM registry.example.org/python
WORKDIR /app
COPY . .
