version: first
