using System.Numerics;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;

namespace KvStore.DataTypes.Json;

/// <summary>The commands that change numbers, booleans and strings.</summary>
internal static class ScalarCommands
{
    private static readonly byte[] True = [.. "true"u8];
    private static readonly byte[] False = [.. "false"u8];

    public static void Increment(ref CommandContext context, JsonBudget budget) =>
        Calculate(ref context, budget, static (a, b) => a + b, static (a, b) => a + b);

    public static void Multiply(ref CommandContext context, JsonBudget budget) =>
        Calculate(ref context, budget, static (a, b) => a * b, static (a, b) => a * b);

    // From 64 on, an exponent overflows or only its parity counts.
    public static void Raise(ref CommandContext context, JsonBudget budget) => Calculate(
        ref context,
        budget,
        static (a, b) => b < 0 ? throw Overflow() : BigInteger.Pow(a, (int)BigInteger.Min(b, 64 + (b & 1))),
        Math.Pow);

    public static void Toggle(ref CommandContext context, JsonBudget budget)
    {
        static int? Flip(JsonItem item)
        {
            var wasTrue = item.Text.Span.SequenceEqual(True);
            item.Replace(wasTrue ? False : True);
            return wasTrue ? 0 : 1;
        }

        var edit = new MatchEdit(ref context, budget, JsonKind.Boolean);
        if (edit.IsLegacy)
            edit.Run<int>(ref context, Flip, static (reply, bit) => reply.Bulk(bit == 1 ? True : False));
        else
            edit.Run(ref context, Flip);
    }

    public static void Append(ref CommandContext context, JsonBudget budget)
    {
        var hasPath = context.Count > 3;
        var edit = new MatchEdit(ref context, budget, JsonKind.String, hasPath ? 2 : context.Count);
        var tail = CompactJson.Parse(context[hasPath ? 3 : 2], budget);
        edit.Run(ref context, item =>
        {
            if (tail.Kind != JsonKind.String)
                throw new JsonRefusedException(Documents.WrongKind("string"));
            item.Append(tail.Text);
            return item.StringLength;
        });
    }

    private static JsonRefusedException Overflow() => new("ERR numeric overflow");

    private static void Calculate(
        ref CommandContext context, JsonBudget budget, Func<BigInteger, BigInteger, BigInteger> exact,
        Func<double, double, double> real)
    {
        var edit = new MatchEdit(ref context, budget, JsonKind.Number);
        var operand = CompactJson.Parse(context[3], budget);
        JsonNumber? Change(JsonItem item)
        {
            var (a, b) = operand.Kind == JsonKind.Number
                ? (item.Number, operand.Number)
                : throw new JsonRefusedException("ERR bad input number");
            var max = a.Signed is null || b.Signed is null ? ulong.MaxValue : long.MaxValue;
            var result = (a.Integer, b.Integer) is not ({ } x, { } y) ? JsonNumber.OfReal(real(a.Real, b.Real))
                : exact(x, y) is var n && n >= long.MinValue && n <= max ? JsonNumber.Of((Int128)n)
                : throw Overflow();
            if (!double.IsFinite(result.Real))
                throw new JsonRefusedException("ERR result is not a number");
            item.Replace(Encoding.ASCII.GetBytes(result.ToString()));
            return result;
        }

        if (context.HasResp3Shapes())
        {
            edit.IsLegacy = false;
            edit.Run<JsonNumber>(ref context, Change, QueryCommands.WriteNumber);
            return;
        }
        var results = edit.Apply<JsonNumber>(Change);
        var text = string.Join(',', results.Select(static result => result?.ToString() ?? "null"));
        context.Reply.Bulk(edit.IsLegacy ? text : $"[{text}]");
        edit.Save(ref context, results);
    }
}
