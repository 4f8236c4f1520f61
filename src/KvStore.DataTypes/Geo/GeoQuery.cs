using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Geo;

/// <summary>How a command gives its area.</summary>
internal enum GeoForm
{
    /// <summary><c>key longitude latitude radius unit</c>.</summary>
    Radius,

    /// <summary><c>key member radius unit</c>.</summary>
    RadiusByMember,

    /// <summary><c>key</c>, and the area in options.</summary>
    Search,

    /// <summary><c>destination key</c>, and the area in options.</summary>
    SearchAndStore,
}

/// <summary>The arguments of a search. A method that returns false has replied with the error.</summary>
/// <param name="form">The command.</param>
/// <param name="source">The position of the key.</param>
/// <param name="hasPlaces">False if the key is absent. A member at the centre is then not looked up.</param>
internal sealed class GeoQuery(GeoForm form, int source, bool hasPlaces)
{
    private bool? _isFromMember;
    private bool? _isBox;

    public GeoArea Area { get; private set; }

    public double UnitMeters { get; private set; }

    /// <summary>1 for the nearest first, -1 for the farthest first, and 0 for any order.</summary>
    public int Order { get; private set; }

    /// <summary>The most results; 0 for all.</summary>
    public long Count { get; private set; }

    public bool TakesAny { get; private set; }

    public bool WithDistance { get; private set; }

    public bool WithScore { get; private set; }

    public bool WithPoint { get; private set; }

    /// <summary>The position of the key that gets the result; 0 for none.</summary>
    public int Destination { get; private set; } = form == GeoForm.SearchAndStore ? 1 : 0;

    public bool StoresDistance { get; private set; }

    private bool IsSearch => form >= GeoForm.Search;

    /// <summary>The key after the last STORE or STOREDIST of GEORADIUS or GEORADIUSBYMEMBER.</summary>
    public static KeyPositions FindDestination(RequestArguments arguments)
    {
        var found = KeyPositions.NoKey;
        for (var i = 5; i + 1 < arguments.Count; i++)
        {
            if (IsStore(arguments[i]))
                found = new(++i, i, 1);
        }

        return found;
    }

    public bool TryRead(ref CommandContext context)
    {
        var (isRead, at) = form switch
        {
            GeoForm.Radius => (TryPoint(ref context, 2) && TryCircle(ref context, 4), 6),
            GeoForm.RadiusByMember => (!hasPlaces || (TryMember(ref context, 2) && TryCircle(ref context, 3)), 5),
            _ => (true, source + 1),
        };
        for (; isRead && at < context.Count; at++)
            isRead = TakeFlag(in context, at) || TryOption(ref context, ref at);
        if (Count > 0 && Order == 0 && !TakesAny)
            Order = 1;
        return isRead && (FindError(in context) is not { } error || context.Refuse(error));
    }

    private static bool IsStore(ReadOnlySpan<byte> word) =>
        Ascii.EqualsIgnoreCase(word, "STORE"u8) || Ascii.EqualsIgnoreCase(word, "STOREDIST"u8);

    private static bool TryLength(ref CommandContext context, int at, string name, out double length) =>
        DoubleText.TryParse(context[at], out length) || context.Refuse($"ERR need numeric {name}");

    private bool TakeFlag(ref readonly CommandContext context, int at)
    {
        if (context.Is(at, "ASC"u8) || context.Is(at, "DESC"u8))
            Order = context.Is(at, "ASC"u8) ? 1 : -1;
        else if (context.Is(at, "ANY"u8))
            TakesAny = true;
        else if (context.Is(at, "WITHCOORD"u8))
            WithPoint = true;
        else if (context.Is(at, "WITHDIST"u8))
            WithDistance = true;
        else if (context.Is(at, "WITHHASH"u8))
            WithScore = true;
        else if (form == GeoForm.SearchAndStore && context.Is(at, "STOREDIST"u8))
            StoresDistance = true;
        else
            return false;
        return true;
    }

    // Moves on to the option's last operand.
    private bool TryOption(ref CommandContext context, ref int at)
    {
        var first = at + 1;
        if (Take(in context, ref at, "COUNT"u8, operands: 1))
        {
            return context.TryInteger(first, out var count)
                && ((Count = count) > 0 || context.Refuse("ERR COUNT must be > 0"u8));
        }

        if (!IsSearch && context.Spec.Writes && IsStore(context[at]) && first < context.Count)
        {
            (StoresDistance, Destination) = (!context.Is(at, "STORE"u8), ++at);
            return true;
        }

        return !IsSearch || Area.Polygon is not null ? context.Refuse(Errors.Syntax)
            : _isFromMember != false && Take(in context, ref at, "FROMMEMBER"u8, 1) ? TryMember(ref context, first)
            : _isFromMember != true && Take(in context, ref at, "FROMLONLAT"u8, 2) ? TryPoint(ref context, first)
            : _isBox != true && Take(in context, ref at, "BYRADIUS"u8, 2) ? TryCircle(ref context, first)
            : _isBox != false && Take(in context, ref at, "BYBOX"u8, 3) ? TryBox(ref context, first)
            : (_isBox ?? _isFromMember) is null && first + 1 < context.Count && context.Is(at, "BYPOLYGON"u8)
                ? TryPolygon(ref context, ref at)
            : context.Refuse(Errors.Syntax);
    }

    private static bool Take(ref readonly CommandContext context, ref int at, ReadOnlySpan<byte> word, int operands)
    {
        var isThere = at + operands < context.Count && context.Is(at, word);
        at += isThere ? operands : 0;
        return isThere;
    }

    private bool TryPoint(ref CommandContext context, int at)
    {
        var isPoint = context.TryPoint(at, out var centre);
        (_isFromMember, Area) = (false, Area with { Centre = centre });
        return isPoint;
    }

    private bool TryMember(ref CommandContext context, int at)
    {
        var centre = GeoCommands.Find(in context, source, at);
        (_isFromMember, Area) = (true, Area with { Centre = centre ?? default });
        return centre is not null || !hasPlaces || context.Refuse("ERR could not decode requested zset member"u8);
    }

    private bool TryCircle(ref CommandContext context, int at) =>
        TryLength(ref context, at, "radius", out var radius)
        && (radius >= 0 || context.Refuse("ERR radius cannot be negative"u8))
        && TrySize(ref context, at + 1, radius, radius, isBox: false);

    private bool TryBox(ref CommandContext context, int at) =>
        TryLength(ref context, at, "width", out var width)
        && TryLength(ref context, at + 1, "height", out var height)
        && ((width >= 0 && height >= 0) || context.Refuse("ERR height or width cannot be negative"u8))
        && TrySize(ref context, at + 2, width / 2, height / 2, isBox: true);

    private bool TryPolygon(ref CommandContext context, ref int at)
    {
        if (!AsciiInteger.TryParse(context[++at], out var count))
            return context.Refuse("ERR invalid number of vertices"u8);
        if (count < 3 || count > (context.Count - at - 1) / 2)
            return context.Refuse("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices"u8);
        if (count > GeoPolygon.MaxVertices)
        {
            context.ExceedLimit($"ERR a polygon may have at most {GeoPolygon.MaxVertices} vertices; simplify it");
            return false;
        }

        var vertices = new GeoPoint[count];
        for (var i = 0; i < count; i++, at += 2)
        {
            if (!context.TryPoint(at + 1, out vertices[i]))
                return false;
        }

        var polygon = new GeoPolygon(vertices);
        (UnitMeters, Area) = (1, new() { Centre = polygon.FindCentre(), Polygon = polygon });
        return true;
    }

    private bool TrySize(ref CommandContext context, int unitAt, double east, double north, bool isBox)
    {
        var isUnit = context.TryUnit(unitAt, out var meters);
        (_isBox, UnitMeters, Area) = (isBox, meters, new(Area.Centre, east * meters, north * meters, isBox));
        return isUnit;
    }

    private string? FindError(ref readonly CommandContext context)
    {
        if (Destination > 0 && (WithDistance || WithScore || WithPoint))
        {
            return $"ERR {(IsSearch ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS")} is not compatible with "
                + "WITHDIST, WITHHASH and WITHCOORD options";
        }

        if (IsSearch && Area.Polygon is null && (_isFromMember is null || _isBox is null))
        {
            var choices = _isFromMember is null ? "FROMMEMBER or FROMLONLAT" : "BYRADIUS and BYBOX";
            return $"ERR exactly one of {choices} can be specified for {context.Text(0)}";
        }

        return TakesAny && Count == 0 ? "ERR the ANY argument requires COUNT argument" : null;
    }
}
