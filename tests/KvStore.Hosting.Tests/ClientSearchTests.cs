namespace KvStore.Hosting.Tests;

/// <summary>The client's search methods, on an embedded node: in the process, and through its gateway.</summary>
public sealed class ClientSearchTests(ClientSearchTests.Shop shop) : IClassFixture<ClientSearchTests.Shop>
{
    private const string OddTag = """a-b c} | @x:{*$y\"'é""";

    private readonly KvClient _kv = shop.Cluster[0].Node.Client;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_search_takes_parameters_and_returns_a_sorted_page_of_chosen_fields(bool isEmbedded)
    {
        var found = await (isEmbedded ? _kv : shop.Cluster.Client).SearchAsync("shop", new("@price:[$min +inf]")
        {
            Parameters = { ["min"] = -0.5 },
            SortBy = "price",
            IsDescending = true,
            Offset = 2,
            Count = 1,
            Return = ["price"],
        });

        found.Total.ShouldBe(3);
        Keys(found.Hits).ShouldBe("p:3");
        ((double)found.Hits[0]["price"]).ShouldBe(9.5);
        found.Hits[0]["name"].IsNull.ShouldBeTrue();
    }

    [Fact]
    public async Task A_hit_has_its_score_and_by_default_all_fields()
    {
        var hit = (await _kv.SearchAsync("shop", new("shoe"))).Hits.ShouldHaveSingleItem();

        hit.Score.ShouldBePositive();
        hit["look"].ShouldBe(KvVectorField.Encode([1, 0]));
    }

    [Theory]
    [InlineData("RUN", "p:1 p:3")]
    [InlineData("wi-fi, café!", "p:2")]
    [InlineData("-shoes", "p:1")]
    [InlineData("shoes) | (socks", "")]
    [InlineData("@socks:{$\"*\\", "p:3")]
    [InlineData("*", "")]
    [InlineData("", "")]
    public async Task Escaped_text_is_only_words(string text, string keys)
    {
        (await FindAsync("shop", KvQuery.EscapeText(text))).ShouldBe(keys);
        (await FindAsync("shop", $"@name:{KvQuery.EscapeText(text)} @price:[0 100]")).ShouldBe(keys);
    }

    [Fact]
    public async Task An_escaped_tag_and_a_parameter_match_literally()
    {
        var query = new KvQuery("@color:{$tag}") { Parameters = { ["tag"] = OddTag } };

        Keys((await _kv.SearchAsync("shop", query)).Hits).ShouldBe("p:2");
        (await FindAsync("shop", $"@color:{{{KvQuery.EscapeTag(OddTag)}}}")).ShouldBe("p:2");
        (await _kv.IndexTagValuesAsync("shop", "color")).ShouldBe([OddTag, "red"], ignoreOrder: true);
    }

    [Fact]
    public async Task The_nearest_vectors_have_distances_and_can_be_filtered_and_paged()
    {
        var all = await _kv.SearchNearestAsync("shop", "look", [3.5f, 0]);
        var second = await _kv.SearchNearestAsync(
            "shop", "look", [3.5f, 0], new("@color:{red}") { Offset = 1, Count = 1, Return = [] });

        Keys(all).ShouldBe("p:3 p:2 p:1");
        all.Select(static hit => hit.Distance).ShouldBe([0.25, 2.25, 6.25]);
        second.ShouldHaveSingleItem().Distance.ShouldBe(6.25);
        second[0].Fields.ShouldBeEmpty();
    }

    [Fact]
    public async Task An_aggregation_runs_its_steps_in_order()
    {
        var steps = new KvAggregation("@price:[0 $max]") { Parameters = { ["max"] = 100 } }
            .Load("@price", "@color").Apply("pair", "@price * 2").Filter("@pair > 0")
            .GroupBy("@color").Reduce("sum", "SUM", "@pair").Reduce("prices", "TOLIST", "@price")
            .SortBy("@sum", "DESC").Limit(0, 1);

        var row = (await _kv.AggregateAsync("shop", steps)).ShouldHaveSingleItem();

        $"{row["color"]} {row["sum"]}".ShouldBe("red 179");
        row["prices"].Items.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData(KvMetric.Cosine, 0, false)]
    [InlineData(KvMetric.InnerProduct, -5, true)]
    public async Task A_JSON_index_is_created_extended_aliased_and_dropped(KvMetric metric, int distance, bool deletes)
    {
        KvField[] fields =
        [
            new KvTextField("bio") { Path = "$.bio", IsStemmed = false, Options = ["INDEXMISSING"] },
            new KvTagField("role") { Path = "$.role", Separator = ';', IsCaseSensitive = true },
            new KvVectorField("v", 1, metric) { Path = "$.v", IsExact = true },
        ];
        await _kv.IndexCreateAsync("users", new() { IsJson = true, Fields = fields, Options = ["STOPWORDS", 0] });
        await _kv.IndexAddFieldsAsync("users", [new KvGeoField("home") { Path = "$.home" }]);
        await _kv.IndexSetAliasAsync("people", "users");
        await _kv.JsonSetAsync("ann", "$", """{"bio":"the runs","role":"A;B","v":[2],"home":"10,50"}""");

        (await FindAsync("people", "the -run @role:{B} -@role:{b} @home:[10 50 1 km] -ismissing(@bio)"))
            .ShouldBe("ann");
        (await _kv.SearchNearestAsync("people", "v", [3]))[0].Distance.ShouldBe(distance, 1e-6);
        var sorted = (await _kv.SearchAsync("people", new("*") { SortBy = "role" })).Hits[0];
        $"{sorted["role"]} {sorted["$"]}".ShouldStartWith("A;B {\"bio\"");
        (await _kv.IndexInfoAsync("people")).Fields.ShouldBe(["bio", "role", "v", "home"]);
        await _kv.IndexDeleteAliasAsync("people");
        await Should.ThrowAsync<KvErrorException>(() => _kv.IndexInfoAsync("people"));
        await _kv.IndexDropAsync("users", deletes);
        (await _kv.IndexListAsync()).ShouldBe(["shop"]);
        (await _kv.JsonGetAsync("ann")).IsNull.ShouldBe(deletes);
    }

    [Fact]
    public async Task The_info_counts_documents_and_failures()
    {
        (await FindAsync("shop", "*")).ShouldBe("p:1 p:2 p:3");

        var info = await _kv.IndexInfoAsync("shop");

        (info.Name, info.Documents, info.Progress, info.Failures).ShouldBe(("shop", 3, 1, 1));
    }

    private static string Keys(IEnumerable<KvHit> hits) => string.Join(' ', hits.Select(static hit => hit.Key));

    private async Task<string> FindAsync(string index, string query)
    {
        var found = await _kv.SearchAsync(index, new(query) { Return = [] });
        return Keys(found.Hits.OrderBy(static hit => hit.Key.ToString(), StringComparer.Ordinal));
    }

    public sealed class Shop : IAsyncLifetime
    {
        public KvTestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Cluster = await KvTestCluster.StartAsync(1);
            await Cluster.Client.IndexCreateAsync("shop", new()
            {
                Prefixes = ["p:"],
                Fields =
                [
                    new KvTextField("name") { Weight = 1.5 },
                    new KvTagField("color"),
                    new KvNumericField("price"),
                    new KvVectorField("look", 2, KvMetric.L2) { Attributes = { ["M"] = 8 } },
                ],
            });
            await AddAsync("p:1", "Running shoes", "red", 80, 1);
            await AddAsync("p:2", "Café Wi-Fi router", OddTag, 40, 2);
            await AddAsync("p:3", "Running socks", "red", 9.5, 3);
            await AddAsync("p:4", "Not a number", "red", "cheap", 4);
            await AddAsync("other", "Another prefix", "red", 1, 5);
        }

        public async Task DisposeAsync() => await Cluster.DisposeAsync();

        private Task<long> AddAsync(string key, string name, string color, KvValue price, float x) =>
            Cluster.Client.HashSetAsync(key, new()
            {
                ["name"] = name, ["color"] = color, ["price"] = price, ["look"] = KvVectorField.Encode([x, 0]),
            });
    }
}
