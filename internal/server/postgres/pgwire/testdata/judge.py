"""Reads and writes a ledger as SQLAlchemy and pandas do. The first argument is the address."""
import sys

import pandas
import sqlalchemy as sa
from sqlalchemy.orm import Session, declarative_base

engine = sa.create_engine(sys.argv[1])
known = sa.inspect(engine)
print("tables:", known.get_table_names("shop"), known.get_view_names("shop"))
print("columns:", [(c["name"], str(c["type"]), c["nullable"]) for c in known.get_columns("item", "shop")])
print("keys:", known.get_pk_constraint("item", "shop")["constrained_columns"], known.get_foreign_keys("sale", "shop")[0]["referred_table"], known.get_check_constraints("item", "shop")[0]["sqltext"])
print("pandas:", pandas.read_sql("SELECT sku, price, price * 2 AS twice, price / 8.0 AS part, photo FROM shop.item ORDER BY sku", engine).to_dict("list"))
print("numbers:", pandas.read_sql("SELECT count(*), sum(price) FROM shop.item", engine).to_dict("list"))
Base = declarative_base()


class Item(Base):
    __table__ = sa.Table("item", Base.metadata, schema="shop", autoload_with=engine)


with Session(engine) as session:
    tea = session.query(Item).filter_by(sku="tea").one()
    tea.photo = b"\x01\\"
    session.commit()
    tea.price = 5
    session.rollback()
    with session.begin_nested() as nested:
        tea.price = 6
        session.flush()
        nested.rollback()
    print("ORM:", tea.price, tea.photo, [i.sku for i in session.query(Item).filter(Item.sku.in_(["tea", "none"]))])
pandas.DataFrame({"id": [1, 2], "sku": ["tea", "milk"]}).to_sql("sale", engine, schema="shop", if_exists="append", index=False)
with engine.begin() as connection:
    print("deleted:", connection.execute(sa.text("DELETE FROM shop.sale WHERE id > :id"), {"id": 0}).rowcount)
