"""Traces are collected."""
