namespace KvStore.Commands.Tests.Differential;

/// <summary>Loads, replaces, lists and deletes a few libraries, and calls their functions.</summary>
internal sealed class FunctionGenerator(Random random) : Redis8Generator(random)
{
    private static readonly string[] Bodies =
    [
        "return {#keys, #args, keys, args}",
        "calls = calls + 1 return redis.call('SET', keys[1] or 'k0', calls)",
        "return redis.call('INCRBY', keys[1] or 'k0', args[1] or 1)",
        "return redis.pcall('APPEND', keys[1] or 'k1', '+' .. #args)",
        "return redis.call('GET', keys[1] or 'k2')",
        "redis.setresp(3) return redis.call('HGETALL', keys[1] or 'k3')",
        "return {1.5, true, false, {double = 2.5}, {ok = 'fine'}, {map = {a = 1}}}",
        "return redis.error_reply('MINE no')",
        "redis.call('DEL', keys[1] or 'k0') error('failed')",
        "return KEYS",
        "leaked = 1",
        "return redis.call('FCALL', 'f', 0)",
    ];

    private static readonly string[] BadHeaders =
        ["", "#!lua", "#!js name=x", "#!lua name=a-b", "#!lua name=", "#!lua name=a name=b", "#!lua name=a x=1"];

    private static readonly string[] BadStatements =
    [
        "", "error('no')", "leaked = 1", "redis.call('PING')", "redis.register_function()",
        "redis.register_function('f')", "redis.register_function('f', 1)",
        "redis.register_function({}, function() end)",
        "redis.register_function('a b', function() end)", "redis.register_function{function_name = 'f'}",
        "redis.register_function{callback = function() end}", "redis.register_function{other = 1}",
        "redis.register_function{description = {}}", "redis.register_function{flags = 1}",
        "redis.register_function{function_name = 'f', callback = function() end, flags = {'odd'}}",
    ];

    public override Step Next() => Random.Next(24) switch
    {
        < 5 => Load($"#!lua name={Library()}\nlocal calls = 0\n{Register(Function())}"),
        // Of two names that are taken, Redis reports either. So only one can be.
        5 => Load($"#!lua name=pair\nlocal calls = 0\n{Register("own")}\n{Register(OneOf("f", "own"))}"),
        6 => Load(OneOf($"{OneOf(BadHeaders)}\n{Register("f")}", $"#!lua name={Library()}\n{OneOf(BadStatements)}")),
        7 => new("FUNCTION", "DELETE", Library()),
        8 => new(["FUNCTION", "LIST", .. Maybe("WITHCODE"), .. Maybe("LIBRARYNAME", OneOf("*o*", Library()))])
        {
            Normalize = InAnyOrder,
        },
        9 => OneOf<Step>(
            new("FUNCTION", "STATS"),
            new("FUNCTION", "KILL"),
            new(["FUNCTION", "FLUSH", .. Maybe(OneOf("SYNC", "async"))]),
            new(["FUNCTION", "RESTORE", Word(), .. Maybe(OneOf("FLUSH", "APPEND", "REPLACE"))])),
        _ => new([OneOf("FCALL", "FCALL", "FCALL_RO"), OneOf(Function(), Function(), "F", "own"), .. Operands()])
        {
            InTransaction = Random.Next(8) == 0,
        },
    };

    public override Step ReadAll(string key) => new("GET", key);

    // Redis lists libraries and functions in the order of its hash tables.
    private static RespValue InAnyOrder(RespValue libraries) => (libraries with
    {
        Items =
        [
            .. from library in libraries.Items!
               select library with { Items = [.. library.Items!.Select(static field => field.Sorted())] },
        ],
    }).Sorted();

    private Step Load(string code) => new(["FUNCTION", "LOAD", .. Maybe("REPLACE"), code]);

    private string Library() => OneOf("one", "two", "Two", "three", "pair");

    private string Function() => OneOf("f", "g", "h");

    private string[] Operands() => [Number(0, 2), Key(), .. Maybe(Key()), .. Maybe(Number(-3, 3))];

    private string Register(string name)
    {
        var callback = $"function(keys, args) {OneOf(Bodies)} end";
        var flags = OneOf("", "'no-writes'", "'allow-stale', 'no-writes'", "'allow-oom', 'allow-cross-slot-keys'");
        return "redis.register_function" + OneOf(
            $"('{name}', {callback})",
            $"{{function_name = '{name}', callback = {callback}, flags = {{{flags}}}, description = 'about {name}'}}");
    }
}
