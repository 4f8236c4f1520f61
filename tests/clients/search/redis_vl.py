"""RedisVL's queries on hashes and JSON, and its semantic cache, router and message history. Prints ok."""
import logging
import math
import sys

from redis import Redis
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import SemanticMessageHistory
from redisvl.extensions.router import Route, SemanticRouter
from redisvl.index import SearchIndex
from redisvl.query import AggregateHybridQuery, CountQuery, FilterQuery, TextQuery, VectorQuery, VectorRangeQuery
from redisvl.query.aggregate import MultiVectorQuery, Vector
from redisvl.query.filter import Geo, GeoRadius, Num, Tag, Text
from redisvl.redis.utils import array_to_buffer
from redisvl.utils.vectorize import CustomVectorizer

logging.disable(logging.INFO)
clients = {port: Redis("127.0.0.1", int(port)) for port in sys.argv[1:]}
writer, reader = (clients[port] for port in sys.argv[1:])

# A film's distance from TASTE grows with its number.
TASTE = [1.0, 0.0]
FILMS = [
    {
        "number": n,
        "genre": ["sci-fi", "drama", "film noir"][n % 3],
        "plot": "robots exploring distant planets" if n % 4 == 3 else "a detective returns home",
        "place": "2.35,48.86" if n < 2 else "-74.0,40.7",
        "embedding": [math.cos(n / 10), math.sin(n / 10)],
        **({"award": "gold"} if n < 10 else {}),
    }
    for n in range(12)
]


def same(actual, expected, context=""):
    assert actual == expected, f"{actual} != {expected} {context}"


def numbers(rows):
    return [int(row["number"]) for row in rows]


def create_films(storage, algorithm, dtype):
    vector = {"dims": 2, "algorithm": algorithm, "distance_metric": "cosine", "datatype": dtype}
    fields = [
        {"name": "number", "type": "numeric", "attrs": {"sortable": True}},
        {"name": "genre", "type": "tag"},
        {"name": "award", "type": "tag", "attrs": {"index_missing": True}},
        {"name": "plot", "type": "text"},
        {"name": "place", "type": "geo"},
        {"name": "embedding", "type": "vector", "attrs": vector},
    ]
    schema = {"index": {"name": "films", "prefix": "film", "storage_type": storage}, "fields": fields}
    index = SearchIndex.from_dict(schema, redis_client=writer)
    index.create(overwrite=True, drop=True)
    hashes = [film | {"embedding": array_to_buffer(film["embedding"], dtype)} for film in FILMS]
    index.load(hashes if storage == "hash" else FILMS, id_field="number")
    return index


def check_filters(index, near):
    for condition, expected in [
        (Tag("genre") == "sci-fi", [0, 3, 6, 9]),
        ((Tag("genre") != ["sci-fi", "film noir"]) & (Num("number") > 1), [4, 7, 10]),
        (Num("number").between(4, 6, inclusive="left") | Tag("award").is_missing(), [4, 5, 10, 11]),
        (Text("plot") == "distant planets", [3, 7, 11]),
        (Text("plot") % "rob*", [3, 7, 11]),
        (Geo("place") == GeoRadius(2.3, 48.9, 20, "km"), [0, 1]),
    ]:
        same(numbers(index.query(FilterQuery(condition, ["number"], sort_by="number"))), expected, condition)
        same(index.query(CountQuery(condition)), len(expected), condition)
        same(numbers(index.query(VectorQuery(**near, filter_expression=condition, num_results=2))), expected[:2])
        within = VectorRangeQuery(**near, filter_expression=condition, distance_threshold=1 - math.cos(0.75))
        same(numbers(index.query(within)), [n for n in expected if n <= 7], condition)


def check_rankings(index, near):
    distances = [float(row["vector_distance"]) for row in index.query(VectorQuery(**near))]
    assert all(abs(distances[n] - (1 - math.cos(n / 10))) < 0.002 for n in range(10)), distances
    pages = index.paginate(VectorQuery(**near, num_results=5), page_size=2)
    same([numbers(page) for page in pages], [[0, 1], [2, 3], [4]])
    batch = index.batch_query([VectorQuery(**near, num_results=count) for count in (1, 2)])
    same([numbers(rows) for rows in batch], [[0], [0, 1]])

    tastes = [Vector(vector=FILMS[n]["embedding"], field_name="embedding", dtype=near["dtype"]) for n in (2, 8)]
    same(numbers(index.query(MultiVectorQuery(tastes, ["number"], num_results=1))), [5])

    # The default stop words would be downloaded.
    text = {"text_field_name": "plot", "stopwords": None, "filter_expression": Tag("genre") == "drama"}
    ranked = index.query(TextQuery("robot home", **text, return_fields=["number"], text_weights={"robot": 5.0}))
    same((numbers(ranked)[0], len(ranked)), (7, 4))
    assert ranked[0]["score"] > ranked[1]["score"] > 0, ranked
    same(numbers(index.query(AggregateHybridQuery("robots", **text, **near, alpha=0.2))), [7, 1, 4, 10])


def check_index(storage, algorithm, dtype):
    created = create_films(storage, algorithm, dtype)
    index = SearchIndex.from_existing("films", redis_client=reader)
    same(index.schema.to_dict(), created.schema.to_dict())
    near = {"vector": TASTE, "vector_field_name": "embedding", "dtype": dtype, "return_fields": ["number"]}
    check_filters(index, near)
    check_rankings(index, near)
    same(created.drop_documents(["0", "1"]), 2)
    same(numbers(index.query(VectorQuery(**near, num_results=1))), [2])
    same(created.clear(), 10)
    same(index.info()["num_docs"], 0)
    created.delete()
    assert not index.exists()


def embed(text, **_):
    """In place of a model, counts some words."""
    return [float(text.count(word)) for word in ("refund", "invoice", "password")] + [0.1]


def open_twice(extension, **options):
    """The second instance finds the index, and compares the schema in FT.INFO with its own."""
    vectorizer = CustomVectorizer(embed)
    return [extension(**options, vectorizer=vectorizer, redis_client=client) for client in (writer, reader)]


def check_cache():
    first, second = open_twice(SemanticCache, ttl=3600, filterable_fields=[{"name": "user", "type": "tag"}])
    first.store("how do I get a refund?", "Return the item.", filters={"user": "ann@example.com"})
    first.store("I lost my password", "Reset it.", filters={"user": "bob@example.com"})
    same([hit["response"] for hit in second.check("refund, please")], ["Return the item."])
    same(second.check("refund, please", filter_expression=Tag("user") == "bob@example.com"), [])
    same(second.check("where is my invoice?"), [])
    first.delete()


def check_router():
    routes = [Route(name="billing", references=["refund", "invoice"]), Route(name="login", references=["password"])]
    first, second = open_twice(SemanticRouter, name="support", routes=routes)
    same(second("send the invoice again").name, "billing")
    same(second("good morning").name, None)
    matches = second.route_many("password " * 3 + "refund " * 2, max_k=2)
    same([match.name for match in matches], ["login", "billing"])
    first.delete()


def check_history():
    first, second = open_twice(SemanticMessageHistory, name="chat", session_tag="session-1")
    messages = [{"role": "user", "content": f"about my {topic}"} for topic in ("refund", "invoice", "password")]
    for message in messages:
        first.add_message(message)
    first.add_message(messages[0], session_tag="session-2")
    same(second.get_recent(top_k=2), messages[1:])
    same(second.get_relevant("any refund yet?"), messages[:1])
    first.delete()


check_index("hash", "hnsw", "float32")
check_index("hash", "flat", "float16")
check_index("json", "hnsw", "float64")
check_cache()
check_router()
check_history()
print("ok")
