import os

from django.http import HttpResponse
from django.urls import path

from .models import Order


def create_order(request, number):
    Order.objects.create(id=number, version=os.environ["VERSION"])
    return HttpResponse()


urlpatterns = [path("orders/<int:number>", create_order)]
