namespace KvStore.Client.Tests;

public sealed class KvValueTests
{
    [Fact]
    public void Values_are_equal_when_their_bytes_are()
    {
        KvValue text = "7";
        KvValue number = 7;
        KvValue bytes = new ReadOnlyMemory<byte>([0x30, 0x37, 0x30], 1, 1);
        new HashSet<KvValue> { text, number, bytes }.Count.ShouldBe(1);
        (text == "7").ShouldBeTrue();
        (text == 8).ShouldBeFalse();
        ((KvValue)"" == default).ShouldBeFalse("an empty value is there");
    }

    [Fact]
    public void A_value_reads_as_text_bytes_and_numbers()
    {
        KvValue value = "-12"u8.ToArray();
        ((string?)value).ShouldBe("-12");
        ((long)value).ShouldBe(-12);
        ((double)(KvValue)1.5).ShouldBe(1.5);
        ((double)(KvValue)Math.ScaleB(1, -25)).ShouldBe(Math.ScaleB(1, -25));
        ((string?)(KvValue)ulong.MaxValue).ShouldBe("18446744073709551615");
        ((byte[]?)(KvValue)"é").ShouldBe([0xc3, 0xa9]);
        Should.Throw<FormatException>(() => (long)(KvValue)"12 apples").Message.ShouldContain("12 apples");
    }

    [Theory]
    [InlineData("inf", double.PositiveInfinity)]
    [InlineData("+inf", double.PositiveInfinity)]
    [InlineData("-inf", double.NegativeInfinity)]
    public void An_infinite_score_reads_as_a_number(string text, double expected) =>
        ((double)(KvValue)text).ShouldBe(expected);

    [Fact]
    public void What_is_not_there_reads_as_no_text_and_as_0()
    {
        KvValue none = default;
        none.IsNull.ShouldBeTrue();
        ((string?)none).ShouldBeNull();
        ((long)none).ShouldBe(0);
    }

    [Theory]
    [InlineData("10.0.0.1:7000", "10.0.0.1", 7000)]
    [InlineData(" db ", "db", 6100)]
    [InlineData("[::1]:7000", "::1", 7000)]
    [InlineData("::1", "::1", 6100)]
    public void An_endpoint_is_a_host_with_or_without_a_port(string text, string host, int port) =>
        KvEndpoint.Parse(text).ShouldBe(new KvEndpoint(host, port));

    [Theory]
    [InlineData("")]
    [InlineData("host:")]
    [InlineData("host:0")]
    [InlineData(":7000")]
    public void Anything_else_is_said_to_be_none(string text) =>
        Should.Throw<FormatException>(() => KvEndpoint.Parse(text)).Message.ShouldContain("write host:port");
}
